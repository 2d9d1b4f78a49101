import http.server
import json
import time

import pytest

from coordsvc import webhooks


def test_verify_accepts_a_real_delivery_and_nothing_else(service, monkeypatch):
    received = []

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            received.append((self.rfile.read(int(self.headers["Content-Length"])), self.headers))
            self.send_response_only(204)
            self.end_headers()

    with http.server.HTTPServer(("127.0.0.1", 0), Receiver) as server:
        server.timeout = 30
        url = f"http://127.0.0.1:{server.server_port}"
        hook = service.call("/v1/webhooks", {"url": url, "event_types": ["peer.*"]})
        rotated = service.call(f"/v1/webhooks/{hook['id']}/rotate-secret", {})
        service.call("/v1/heartbeats", {"instance_id": "wörker"})
        server.handle_request()
    (body, headers), secret = received[0], hook["secret"]
    upper = {name.upper(): value for name, value in headers.items()}
    for args in (body, headers, secret), (body.decode(), upper, rotated["secret"] + "\n"):
        assert webhooks.verify(*args)["data"]["instance_id"] == "wörker"

    for message, args in {
        "no signature matches; check": (body + b" ", headers, secret),
        "no signature matches": (body, headers, "whsec_" + "A" * 32),
        "no signature": (body, upper | {"WEBHOOK-ID": "another"}, secret),
        "webhook-id is missing": (body, {}, secret),
        "not ASCII": (body, upper | {"WEBHOOK-SIGNATURE": "v1,ü"}, secret),
        "timestamp": (body, upper | {"WEBHOOK-TIMESTAMP": "9" * 5000}, secret),
    }.items():
        with pytest.raises(webhooks.VerificationError, match=message):
            webhooks.verify(*args)
    with pytest.raises(TypeError, match="raw bytes"):
        webhooks.verify(json.loads(body), headers, secret)
    with pytest.raises(ValueError, match="the secret is not"):
        webhooks.verify(body, headers, "")
    later = time.time() + 301
    monkeypatch.setattr(time, "time", lambda: later)
    with pytest.raises(webhooks.VerificationError, match="more than 300 s"):
        webhooks.verify(body, headers, secret)
