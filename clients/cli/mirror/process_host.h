// The real process in which a mirror, a comparison or a repair runs.
#pragma once

#include "mirror/report.h"
#include "output/output.h"

namespace ashlar::cli::mirror {

class ProcessHost final : public Host {
public:
    /// If `report` is null, outages are mentioned on standard error. save() appends to `save_file` in the format of an
    /// export. If that is empty, it creates a file that is named after `table`.
    explicit ProcessHost(Output& out, Report* report = nullptr, const std::string& table = {},
                         std::string save_file = {});
    ~ProcessHost() override;

    Time now() override { return client::Clock::now(); }
    void pause(std::int64_t ms) override;
    bool is_interrupted() override;
    std::string new_request_id() override { return client::new_request_id(); }
    void remark(const std::string& text) override { out_.remark(text); }
    void report(const Status& status) override;
    Result<Done> save(std::span<const Entry> entries) override;

    /// The file in which values have been saved, or an empty string if there were none.
    std::string saved_in() const { return descriptor_ < 0 ? "" : path_; }

private:
    Output& out_;
    Report* report_;
    Time next_remark_;
    std::string table_, path_;
    int descriptor_ = -1;
};

}  // namespace ashlar::cli::mirror
