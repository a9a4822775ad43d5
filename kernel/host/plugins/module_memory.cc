#include "host/plugins/module_memory.h"

#include <link.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <span>
#include <system_error>

#include "host/files/descriptor.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

struct ModuleSegments {
    const std::string& path;
    std::uintptr_t base = 0;
    std::span<const ElfW(Phdr)> headers{};
};

int find_segments(dl_phdr_info* module, std::size_t, void* result) {
    auto& wanted = *static_cast<ModuleSegments*>(result);
    if (wanted.path != module->dlpi_name) return 0;
    wanted.base = module->dlpi_addr;
    wanted.headers = {module->dlpi_phdr, module->dlpi_phnum};
    return 1;
}

int protection_of(const ElfW(Phdr) & segment) {
    return PROT_READ | ((segment.p_flags & PF_W) != 0 ? PROT_WRITE : 0) |
           ((segment.p_flags & PF_X) != 0 ? PROT_EXEC : 0);
}

/// The copy is a file in memory, because the service's sandbox does not let anonymous memory become executable. Sets
/// errno on failure.
bool replace_with_copy(char* pages, std::size_t bytes, int protection) {
    const FileDescriptor file(::memfd_create("ashlar-plugin", MFD_CLOEXEC));
    if (!file.is_open()) return false;
    for (std::size_t copied = 0; copied < bytes;) {
        // AddressSanitizer's write() would object to the padding between the module's variables.
        const long written = ::syscall(SYS_write, file.get(), pages + copied, bytes - copied);
        if (written < 0) return false;
        copied += static_cast<std::size_t>(written);
    }
    // Map the copy elsewhere first, so that the module stays intact if the system refuses the mapping.
    void* copy = ::mmap(nullptr, bytes, protection, MAP_PRIVATE, file.get(), 0);
    return copy != MAP_FAILED && ::mremap(copy, bytes, bytes, MREMAP_MAYMOVE | MREMAP_FIXED, pages) != MAP_FAILED;
}

}  // namespace

Result<void> detach_from_file(const std::string& path) {
    ModuleSegments module{path};
    ::dl_iterate_phdr(find_segments, &module);
    const auto page = static_cast<std::uintptr_t>(::sysconf(_SC_PAGESIZE));
    const auto page_of = [&](std::uintptr_t offset) {
        return reinterpret_cast<char*>((module.base + offset) / page * page);
    };
    // The headers of the loaded segments precede the one that makes the relocated data read-only again.
    for (const ElfW(Phdr) & segment : module.headers) {
        char* const first = page_of(segment.p_vaddr);
        const auto bytes_until = [&](std::uintptr_t end) { return static_cast<std::size_t>(page_of(end) - first); };
        bool is_done = true;
        if (segment.p_type == PT_LOAD && segment.p_filesz != 0)
            is_done = replace_with_copy(first, bytes_until(segment.p_vaddr + segment.p_filesz + page - 1),
                                        protection_of(segment));
        else if (segment.p_type == PT_GNU_RELRO)
            is_done = ::mprotect(first, bytes_until(segment.p_vaddr + segment.p_memsz), PROT_READ) == 0;
        if (!is_done)
            return fail(Code::io, kit::text("cannot copy ", path, " into memory, so do not overwrite that file while ",
                                            "the node runs: ", std::generic_category().message(errno)));
    }
    return {};
}

}  // namespace ashlar::host
