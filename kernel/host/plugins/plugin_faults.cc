#include "host/plugins/plugin_faults.h"

#include <dlfcn.h>
#include <execinfo.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <span>
#include <string>

#include "host/os/crash_signals.h"
#include "host/plugins/plugin_module.h"
#include "kit/invariant.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

// This state is global, because the handlers have no other way to reach it.
CrashActions earlier_crash_actions;
std::string third_party_plugins;

Dl_info object_at(const void* address) {
    Dl_info object{};
    return ::dladdr(address, &object) != 0 ? object : Dl_info{};
}

bool is_plugin_file(View path) {
    const View file = path.substr(path.rfind('/') + 1);
    return file.ends_with(".so") &&
           std::ranges::any_of(all_kinds, [file](PluginKind kind) { return file.starts_with(kind_name(kind)); });
}

/// Returns the file of the plugin that a signal has interrupted, directly or within a library that it had called. The
/// result is empty if the signal has interrupted this program's own code, even in a call from a plugin.
View interrupted_plugin() {
    std::array<void*, 64> stack{};
    const int depth = ::backtrace(stack.data(), stack.size());
    const void* const program = object_at(&earlier_crash_actions).dli_fbase;
    bool is_in_handler = true;  // The handler's frames end at the system's signal trampoline.
    for (const void* frame : std::span(stack.data(), static_cast<std::size_t>(depth))) {
        const Dl_info object = object_at(frame);
        if (object.dli_fbase == program && !is_in_handler) break;
        is_in_handler = is_in_handler && object.dli_fbase == program;
        if (object.dli_fname != nullptr && is_plugin_file(object.dli_fname)) return object.dli_fname;
    }
    return {};
}

void report_crashing_plugin(int number, siginfo_t* info, void*) {
    if (const View file = interrupted_plugin(); !file.empty())
        for (const View part : {View("the plugin "), file,
                                View(" has crashed or thrown an exception. Report this to the plugin's author.\n")})
            if (::write(STDERR_FILENO, part.data(), part.size()) < 0) break;
    continue_crash(number, *info, earlier_crash_actions);
}

[[noreturn]] void stop_and_name_plugins(const char* name, kit::SourceLine where) {
    std::fprintf(stderr,
                 "invariant violated: %s (%s:%d). The cause may be an invalid result of a third-party plugin, so check "
                 "these with ashlar-plugin-test first: %s\n",
                 name, where.file, where.line, third_party_plugins.c_str());
    std::abort();
}

}  // namespace

void name_crashing_plugins() {
    (void)interrupted_plugin();  // The first backtrace() loads a library, which a signal handler must not do.
    handle_crashes(report_crashing_plugin, earlier_crash_actions);
}

void name_plugins_at_invariants(const PluginRegistry& registry, std::string_view bundled) {
    const std::string padded = kit::text(" ", bundled, " ");
    for (const RegisteredPlugin& plugin : registry.items())
        if (plugin.descriptor != nullptr &&
            padded.find(kit::text(" ", kind_name(plugin.kind), "_", plugin.name, " ")) == std::string::npos)
            third_party_plugins += kit::text(third_party_plugins.empty() ? "" : ", ", plugin.path);
    if (!third_party_plugins.empty()) kit::on_broken_invariant = stop_and_name_plugins;
}

}  // namespace ashlar::host
