// One running plugin and the PluginHost it uses: created and destroyed by the functions in its descriptor.
//
// Main thread. The plugin's module is never unloaded.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "ashlar/plugin.h"
#include "host/plugins/plugin_host.h"
#include "kit/text.h"

namespace ashlar::host {

template <class Contract>
class PluginInstance {
public:
    static Result<PluginInstance> make(const Descriptor& descriptor, std::unique_ptr<PluginHost> world,
                                       const Settings& settings) {
        Error error;
        void* made = descriptor.create(world.get(), &settings, &error);
        if (made == nullptr)
            return fail(error.code, kit::text("plugin ", descriptor.name, ": ",
                                              error.detail.empty() ? "it returned neither an instance nor a reason"
                                                                   : error.detail));
        PluginInstance out;
        out.world_ = std::move(world);
        out.plugin_ = Owned(static_cast<Contract*>(made), Destroyer{&descriptor});
        return out;
    }
    PluginInstance(PluginInstance&&) = default;
    PluginInstance& operator=(PluginInstance&&) = delete;  // would destroy the PluginHost before the plugin

    Contract& operator*() const { return *plugin_; }
    Contract* get() const { return plugin_.get(); }

private:
    struct Destroyer {
        const Descriptor* descriptor = nullptr;
        void operator()(Contract* plugin) const { descriptor->destroy(plugin); }
    };
    using Owned = std::unique_ptr<Contract, Destroyer>;

    PluginInstance() = default;
    std::unique_ptr<PluginHost> world_;  ///< declared first, so it is destroyed after the plugin
    Owned plugin_;
};

}  // namespace ashlar::host
