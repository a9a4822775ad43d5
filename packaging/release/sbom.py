"""Describes the packages of a release as a CycloneDX software bill of materials."""
import datetime
import pathlib
import sys
import urllib.parse
import uuid

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "portable"))
import bundled
from target import target_of

Component = dict[str, object]
OWN_LICENCE = [{"license": {"id": "Apache-2.0"}}]
SYSTEM = {"glibc": "2.34", "libstdc++": "11", "libgcc": "11", "openssl": "3.0.0", "libsystemd": "249"}
# Trivy looks up Debian's packages only if the description names the distribution.
DEBIAN: Component = {"type": "operating-system", "bom-ref": "debian", "name": "debian", "version": "12",
                     "description": "The distribution from which the bundled libraries come. It is not part of the release."}


def bundled_component(library: bundled.Library, source: bundled.Source) -> Component:
    """The name and the version are those of Debian's source package, by which scanners know which fixes it has."""
    purl = f"pkg:deb/debian/{source.name}@{urllib.parse.quote(source.version)}?arch=source&distro=debian-12"
    return {"type": "library", "bom-ref": purl, "purl": purl, "name": source.name, "version": source.version,
            "licenses": [{"license": {"id": library.licence}}]}


def describe(version: str, builds: list[pathlib.Path], go_module: str) -> Component:
    components: dict[str, Component] = {"debian": DEBIAN}
    contents: dict[str, set[str]] = {"debian": set()}
    for target in map(target_of, builds):
        for library in bundled.libraries():
            component = bundled_component(library, bundled.source_of(library, target))
            components[str(component["bom-ref"])] = component
            contents["debian"].add(str(component["bom-ref"]))
            for part in library.parts:
                name = f"ashlar-{part}-{target.triplet}".replace("_", "-", part.count("_"))
                components[name] = {"type": "application", "bom-ref": name, "name": name, "version": version, "licenses": OWN_LICENCE}
                contents.setdefault(name, set()).add(str(component["bom-ref"]))
    for name, oldest in SYSTEM.items():
        components[name] = {"type": "library", "bom-ref": name, "name": name,
                            "description": f"The system provides this library, in version {oldest} or later. It is not part of the release."}
    for purl in (f"pkg:pypi/ashlar-client@{version}", f"pkg:npm/ashlar@{version}", f"pkg:golang/{go_module}@v{version}",
                 f"pkg:maven/org.ashlar/ashlar-client@{version}", f"pkg:maven/org.ashlar/ashlar-spring-boot-starter@{version}"):
        components[purl] = {"type": "library", "bom-ref": purl, "purl": purl, "name": purl.partition("/")[2].partition("@")[0], "version": version,
                            "licenses": OWN_LICENCE}
    contents["ashlar"] = set(components) - set().union(*contents.values())
    return {"bomFormat": "CycloneDX", "specVersion": "1.5", "serialNumber": uuid.uuid4().urn, "version": 1,
            "metadata": {"timestamp": datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="seconds"),
                         "component": {"type": "application", "bom-ref": "ashlar", "name": "ashlar", "version": version, "licenses": OWN_LICENCE}},
            "components": [components[name] for name in sorted(components)],
            "dependencies": [{"ref": name, "dependsOn": sorted(contents[name])} for name in sorted(contents)]}
