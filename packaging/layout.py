#!/usr/bin/env python3
"""Creates the source tree that packages are built from: the tracked files, with debian/ and ashlar.spec added.

    packaging/layout.py TARGET VERSION [BUILD]
    packaging/layout.py --remove-own DIRECTORY     removes separately packaged plugins from an unpacked ashlar-server

packaging/plugins.txt lists the separately packaged plugins. If BUILD is given, those that it has not built are left out. If it is
a portable build, each package declares the libraries that it contains, whose licences are written to licences/PART.
"""
import pathlib
import shutil
import subprocess
import sys
import time
from typing import NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent / "portable"))
import bundled
from target import Target, target_of

PACKAGING = pathlib.Path(__file__).resolve().parent
MAINTAINER = "Ashlar maintainers <maintainers@users.noreply.ashlar.example>"
# The parts of Ashlar that portable/bundled.txt names, and their Debian packages.
PARTS = {"cli": "ashlar", "server": "ashlar-server", "dev": "ashlar-dev", "client": "libashlar-client-dev"}


class Plugin(NamedTuple):
    kind: str
    name: str
    sentence: str

    @property
    def package(self) -> str:
        return f"ashlar-{self.kind}-{self.name}".replace("_", "-")

    @property
    def stem(self) -> str:
        return f"{self.kind}_{self.name}"

    @property
    def module(self) -> str:
        return self.stem + ".so"

    @property
    def summary(self) -> str:
        return f"{self.kind.replace('_', ' ')} {self.name} for the key-value store Ashlar"

    @property
    def use(self) -> str:
        return f'Choose it with "{self.kind}: {{use: {self.name}}}" in ashlar.yaml.'


def own_plugins() -> list[Plugin]:
    out = []
    for line in (PACKAGING / "plugins.txt").read_text().splitlines():
        if line.strip() and not line.startswith("#"):
            place, sentence = line.split(maxsplit=1)
            kind, name = place.split("/")
            out.append(Plugin(kind, name, sentence.strip()))
    return out


def copy_source(target: pathlib.Path) -> None:
    root = PACKAGING.parent
    names = subprocess.run(["git", "ls-files", "-z"], cwd=root, capture_output=True, text=True, check=True).stdout.split("\0")
    shutil.rmtree(target, ignore_errors=True)
    for name in filter(None, names):
        if (root / name).exists():
            (target / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(root / name, target / name)


def add_debian(tree: pathlib.Path, version: str, seconds: int, plugins: list[Plugin]) -> None:
    target = tree / "debian"
    shutil.copytree(PACKAGING / "debian", target)
    control = (target / "control").read_text().replace("@MAINTAINER@", MAINTAINER)
    for plugin in plugins:
        control += f"""
Package: {plugin.package}
Architecture: any
Depends: ashlar-server (= ${{binary:Version}}), ${{misc:Depends}}, ${{shlibs:Depends}}
Description: {plugin.summary}
 {plugin.sentence}
 .
 {plugin.use}
"""
        (target / f"{plugin.package}.install").write_text(f"usr/lib/*/ashlar/plugins/{plugin.module}\n")
    (target / "control").write_text(control)
    date = time.strftime("%a, %d %b %Y %H:%M:%S +0000", time.gmtime(seconds))
    (target / "changelog").write_text(f"ashlar ({version}) unstable; urgency=medium\n\n"
                                      f"  * See CHANGELOG.md.\n\n -- {MAINTAINER}  {date}\n")


def declare_in_debian(tree: pathlib.Path, plugins: list[Plugin], target: Target) -> None:
    """Adds the bundled libraries and their licences to the Debian packages of a portable build."""
    def append(name: str, line: str) -> None:
        with open(tree / "debian" / name, "a", encoding="utf-8") as file:
            print(line, file=file)

    control = (tree / "debian/control").read_text().replace("Static-Built-Using: ${ashlar:Thrift}\n", "")
    for part, package in {**PARTS, **{plugin.stem: plugin.package for plugin in plugins}}.items():
        sources = sorted(bundled.source_of(library, target) for library in bundled.libraries(part))
        field = "Static-Built-Using: " + ", ".join(f"{source.name} (= {source.version})" for source in sources)
        control = control.replace(f"Package: {package}\n", f"Package: {package}\n{field}\n")
        append(f"{package}.install", f"licences/{part}/* usr/share/doc/{package}/licences")
        if part != "client":
            append(f"{package}.lintian-overrides", "# dpkg knows this field, but the lintian of Debian 12 does not.\nunknown-field Static-Built-Using")
        if any(library.name == "zlib" for library in bundled.libraries(part)):
            append(f"{package}.lintian-overrides", "# These copies are declared in Static-Built-Using.\nembedded-library")
    for plugin in plugins:
        append(f"{plugin.package}.install", f"usr/lib/*/ashlar/private-{plugin.stem}")
    (tree / "debian/control").write_text(control)


def rpm_declarations(part: str, target: Target | None) -> str:
    """Returns the licence and the bundled libraries of an RPM package. A build from the source package bundles nothing."""
    if target is None:
        return "License: Apache-2.0"
    libraries = bundled.libraries(part)
    return "\n".join(["%if 0%{?ashlar_build:1}", "License: " + " AND ".join(sorted({"Apache-2.0", *(one.licence for one in libraries)})),
                      *(f"Provides: bundled({one.name}) = {bundled.source_of(one, target).upstream_version}" for one in libraries),
                      "%else", "License: Apache-2.0", "%endif"])


def add_spec(tree: pathlib.Path, version: str, seconds: int, plugins: list[Plugin], target: Target | None) -> None:
    packages = subprocess.run([sys.executable, "interfaces/revisions.py", "provided", "%(gcc -dumpversion | cut -d. -f1)"], cwd=tree,
                              capture_output=True, text=True, check=True).stdout
    contracts = [f"Provides: {line}" for line in packages.splitlines()]
    files = ["%{plugins}/*.so", *(f"%exclude %{{plugins}}/{plugin.module}" for plugin in plugins)]
    own = [f"""
%package -n {plugin.package}
Summary: {plugin.summary[0].upper() + plugin.summary[1:]}
Group: Productivity/Databases/Servers
Requires: ashlar-server%{{?_isa}} = %{{version}}-%{{release}}
{rpm_declarations(plugin.stem, target)}

%description -n {plugin.package}
{plugin.sentence}

{plugin.use}

%files -n {plugin.package}
%license LICENSE
%{{plugins}}/{plugin.module}
%if 0%{{?ashlar_build:1}}
%license licences/{plugin.stem}/*
%{{private}}-{plugin.stem}
%endif""" for plugin in plugins]
    text = (PACKAGING / "rpm" / "ashlar.spec").read_text()
    for name, value in (("VERSION", version), ("MAINTAINER", MAINTAINER), ("CONTRACTS", "\n".join(contracts)),
                        ("PLUGIN_FILES", "\n".join(files)), ("OWN_PLUGINS", "\n".join(own)),
                        *((f"BUNDLED_{part}", rpm_declarations(part, target)) for part in PARTS),
                        ("DATE", time.strftime("%a %b %d %Y", time.gmtime(seconds)))):
        text = text.replace(f"@{name}@", value)
    (tree / "ashlar.spec").write_text(text)


def main() -> None:
    if sys.argv[1] == "--remove-own":
        for plugin in own_plugins():
            for module in pathlib.Path(sys.argv[2]).rglob(plugin.module):
                module.unlink()
        return
    tree, version = pathlib.Path(sys.argv[1]).resolve(), sys.argv[2]
    seconds = int(subprocess.run(["git", "log", "-1", "--format=%ct"], cwd=PACKAGING, capture_output=True, text=True, check=True).stdout)
    copy_source(tree)
    plugins = own_plugins()
    target = None
    if len(sys.argv) > 3:
        target = target_of(pathlib.Path(sys.argv[3]))
        target = target if target.is_portable else None
        rules = pathlib.Path(sys.argv[3], "build.ninja").read_text()
        for plugin in [one for one in plugins if one.module not in rules]:
            print(f"{plugin.package} is left out, because its library is missing or not supported", file=sys.stderr)
            plugins.remove(plugin)
    add_debian(tree, version, seconds, plugins)
    add_spec(tree, version, seconds, plugins, target)
    if target is not None:
        declare_in_debian(tree, plugins, target)
        for part in ("", *PARTS, *(plugin.stem for plugin in plugins)):
            bundled.write_licences(part, target, tree / "licences" / (part or "all"))


main()
