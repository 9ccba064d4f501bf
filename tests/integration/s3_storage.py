"""Off-site storage for tests: moto's S3 behind TLS, with AWS's signatures and permissions.

moto's own policies do not tell an object from its versions, so this module decides which action a request needs.
"""

import io
import ssl
import threading
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import boto3
import yaml
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from moto.core.base_backend import BackendDict
from moto.moto_server.werkzeug_app import create_backend_app
from werkzeug.serving import WSGIRequestHandler, make_server
from werkzeug.wrappers import Request, Response

from tests import ROOT
from tests.support.certificates import certify

BUCKET, FOLDER, REGION = "offsite", "platform", "us-east-1"
# The keys of the hosts start like this one. Every other key may do everything. All have the same secret.
HOSTS, SECRET = "hosts:freehold", "a/secret+with\\signs"
# By method and parameter of a request for a bucket.
_OF_BUCKETS = {
    ("GET", "versions"): "ListBucketVersions",
    ("GET", "versioning"): "GetBucketVersioning",
    ("PUT", "versioning"): "PutBucketVersioning",
    ("GET", "object-lock"): "GetBucketObjectLockConfiguration",
}


def aws_policy() -> set[str]:
    """Return the actions that Freehold allows the hosts in its own bucket on AWS."""
    variables = yaml.safe_load((ROOT / "roles/fleet/vars/main.yml").read_bytes())
    (statement,) = variables["__fleet_aws_bucket_policy"]["Statement"]
    return {action.removeprefix("s3:") for action in statement["Action"]}


def _actions(request: Request) -> set[str]:
    version = "Version" if "versionId" in request.args else ""
    if request.method == "POST" and "delete" in request.args:
        return {"DeleteObjectVersion" if b"<VersionId>" in request.get_data() else "DeleteObject"}
    if "/" not in request.path.strip("/"):
        named = {
            action
            for (method, name), action in _OF_BUCKETS.items()
            if method == request.method and name in request.args
        }
        return named or {"ListBucket" if request.method in ("GET", "HEAD") else "ChangeBucket"}
    if request.method in ("GET", "HEAD"):
        return {f"GetObject{version}"}
    if request.method == "DELETE":
        bypass = ["BypassGovernanceRetention"] * ("x-amz-bypass-governance-retention" in request.headers)
        return {"AbortMultipartUpload" if "uploadId" in request.args else f"DeleteObject{version}", *bypass}
    actions = {"PutObject", *["PutObjectAcl"] * ("x-amz-acl" in request.headers)}
    if source := request.headers.get("x-amz-copy-source"):
        actions.add("GetObjectVersion" if "?versionId=" in source else "GetObject")
    return actions


def _signer(request: Request) -> str:
    """Return the access key of a request whose signature is right, else an empty text."""
    parts = request.headers.get("Authorization", "").partition(" ")[2].replace(" ", "").split(",")
    fields = dict(part.partition("=")[::2] for part in parts)
    if "Signature" not in fields:
        return ""
    key = fields["Credential"].partition("/")[0]
    headers = {name: request.headers[name] for name in fields["SignedHeaders"].split(";")}
    signed = AWSRequest(request.method, f"https://{request.host}{request.environ['RAW_URI']}", headers)
    signed.context["timestamp"] = request.headers["X-Amz-Date"]
    auth = S3SigV4Auth(Credentials(key, SECRET), "s3", REGION)
    signature = auth.signature(auth.string_to_sign(signed, auth.canonical_request(signed)), signed)
    return key if signature == fields["Signature"] else ""


def _error(status: int, code: str) -> Response:
    return Response(f"<Error><Code>{code}</Code><Message>{code}</Message></Error>", status, mimetype="text/xml")


class _Handler(WSGIRequestHandler):
    def log(self, *_: object) -> None:
        """Keep the test's output to itself."""

    def finish(self) -> None:
        """End TLS properly. pgBackRest takes a connection that is only closed for an error."""
        super().finish()
        with suppress(OSError):
            self.connection.setblocking(False)
            self.connection.unwrap()


@dataclass
class Storage:
    """The server. A test may change how it answers at any time."""

    certificate: Path
    allowed: set[str] = field(default_factory=aws_policy)
    """The actions of the hosts' key."""
    failing: dict[str, tuple[int, str]] = field(default_factory=dict)
    """By action, the status and code of an error that every key gets."""
    asked: list[str] = field(default_factory=list)
    """The actions that the hosts have asked for."""
    url: str = ""
    owner: Any = None
    """A client that may do everything."""

    def __post_init__(self) -> None:
        """Prepare moto."""
        self._moto = create_backend_app("s3")

    def __call__(self, environ: dict[str, Any], start_response: Any) -> Iterable[bytes]:  # noqa: ANN401
        """Answer a request."""
        request = Request(environ)
        environ["wsgi.input"] = io.BytesIO(request.get_data())
        key, actions, answer = _signer(request), _actions(request), self._moto
        self.asked += actions if key.startswith(HOSTS) else ()
        if not key:
            answer = _error(403, "SignatureDoesNotMatch")
        elif failing := actions & self.failing.keys():
            answer = _error(*self.failing[failing.pop()])
        elif key.startswith(HOSTS) and not actions <= self.allowed:
            answer = _error(403, "AccessDenied")
        return list(answer(environ, start_response))

    def place(self) -> dict[str, str]:
        """Return the value of `backup_offsite`."""
        text = self.certificate.read_text()
        ca = text[text.index("-----BEGIN CERTIFICATE") :]
        return {"url": f"{self.url}/{BUCKET}/{FOLDER}", "access_key": HOSTS, "secret_key": SECRET, "ca": ca}

    def set_versioning(self, status: str) -> None:
        """Set the bucket's versioning to Enabled or Suspended."""
        self.owner.put_bucket_versioning(Bucket=BUCKET, VersioningConfiguration={"Status": status})

    def objects(self) -> dict[str, str]:
        """Return the checksum of each current object."""
        pages = self.owner.get_paginator("list_objects_v2").paginate(Bucket=BUCKET)
        return {one["Key"]: one["ETag"] for page in pages for one in page.get("Contents", [])}

    def versions(self) -> set[tuple[str, str]]:
        """Return the key and ID of each version."""
        pages = self.owner.get_paginator("list_object_versions").paginate(Bucket=BUCKET)
        return {(one["Key"], one["VersionId"]) for page in pages for one in page.get("Versions", [])}

    def ruin(self) -> None:
        """Delete half of the objects, fill the others with zeros, and add some that look newer than all backups."""
        for number, key in enumerate(self.objects()):
            if number % 2:
                self.owner.delete_object(Bucket=BUCKET, Key=key)
            else:
                old = self.owner.head_object(Bucket=BUCKET, Key=key)
                self.owner.put_object(
                    Bucket=BUCKET, Key=key, Body=bytes(old["ContentLength"]), Metadata=old["Metadata"]
                )
        for name in ("controller/29990101T000000Z", "controller/3000/x", "platform/29990101T000000Z.tar.gz.bin"):
            self.owner.put_object(Bucket=BUCKET, Key=f"{FOLDER}/{name}", Body=b"wrong")


@contextmanager
def serving(folder: Path, address: str = "127.0.0.1") -> Iterator[Storage]:
    """Serve without any bucket at an address of this machine, and at the socket `s3` in a folder."""
    storage, tls = Storage(certify(folder, "storage", address, hours=24)), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(storage.certificate)
    servers = [
        make_server(host, 0, storage, threaded=True, request_handler=_Handler, ssl_context=tls)
        for host in (address, f"unix://{folder}/s3")
    ]
    for server in servers:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
    storage.url = f"https://{address}:{servers[0].server_port}"
    storage.owner = boto3.client(
        "s3",
        region_name=REGION,
        endpoint_url=storage.url,
        aws_access_key_id="owner",
        aws_secret_access_key=SECRET,
        verify=str(storage.certificate),
    )
    try:
        yield storage
    finally:
        storage.owner.close()
        for server in servers:
            server.shutdown()
            server.server_close()
        BackendDict.reset()
