"""Hands a new instance its certificate and configuration, as an archive in an encrypted parameter. user-data.sh unpacks it."""
import base64
import io
import json
import tarfile
import zlib

from . import Failure
from .aws import Aws, CallFailed
from .instances import Instance
from .launch_record import Launch
from .settings import Settings

# A parameter holds 8 KiB of base64. The rest is reserved for the certificates.
COMPRESSED_SETTINGS_MAX = 3000


def parameter_name(settings: Settings, token: str) -> str:
    return f"/ashlar/{settings.label}/files/{token}"


def shared_settings(settings: Settings) -> bytes:
    """Returns the user's configuration for all nodes."""
    text = settings.node_settings.read_bytes() if settings.node_settings else b""
    if (size := len(zlib.compress(text))) > COMPRESSED_SETTINGS_MAX:
        raise Failure(f"{settings.node_settings} has {size} bytes when compressed, but only {COMPRESSED_SETTINGS_MAX} fit into a parameter; "
                      "remove its comments and default values")
    return text


def configuration(settings: Settings, node: str, launch: Launch, address: str) -> bytes:
    sections = {
        "cluster": {"name": settings.cluster, "seeds": settings.seeds, "join": "manual"},
        "node": {"name": node, "datacentre": launch.datacentre, "rack": launch.rack},
        "listen": {"clients": f"{address}:7311", "admin": f"{address}:7312", "peers": f"{address}:7313", "background": f"{address}:7314"},
        "security": {"mode": "required", "bundle": "/etc/ashlar/node.pem"}}
    return "".join(f"{section}:\n" + "".join(f"  {key}: {json.dumps(value, ensure_ascii=False)}\n" for key, value in values.items())
                   for section, values in sections.items()).encode()


def store(settings: Settings, aws: Aws, node: str, launch: Launch, instance: Instance, certificate: bytes) -> None:
    """Does nothing if another run has already stored files for this launch."""
    files = {"instance": instance.id.encode(), "node.pem": certificate, "cluster.yaml": shared_settings(settings),
             "node.yaml": configuration(settings, node, launch, instance.address)}
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o600
            archive.addfile(entry, io.BytesIO(content))
    key = {"KeyId": settings.kms_key} if settings.kms_key else {}
    try:
        # The nodes' IAM policy lets only the instance that the tag names read the parameter.
        aws.call("ssm", "put-parameter", {"Name": parameter_name(settings, launch.token), "Type": "SecureString", "Tier": "Intelligent-Tiering",
                                          "Value": base64.b64encode(packed.getvalue()).decode(),
                                          "Tags": [{"Key": "ashlar:instance", "Value": instance.arn}], **key})
    except CallFailed as failure:
        if failure.code != "ParameterAlreadyExists":
            raise


def delete(settings: Settings, aws: Aws, launch: Launch) -> None:
    """Succeeds also if the instance has already deleted the parameter."""
    aws.call("ssm", "delete-parameters", {"Names": [parameter_name(settings, launch.token)]})
