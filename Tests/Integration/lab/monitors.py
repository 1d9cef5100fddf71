"""The real servers that monitor a lab: Prometheus, Alertmanager, node_exporter, an SMTP server and a webhook.

They run in the network namespace of the lab's switch.
"""

import email
import email.policy
import json
import logging
import ssl
import subprocess
import threading
import time
import urllib.parse
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

ADDRESS = "10.77.0.254"
SECRET = 'se"s\\a me'
# The SMTP server would print a trace for each handshake that a test makes fail.
logging.getLogger("mail.log").disabled = True


def fetch(url, **headers):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(urllib.request.Request(url, headers=headers), timeout=10) as reply:
        return reply.headers["Content-Type"], reply.read().decode()


def query(expression):
    return json.loads(fetch("http://127.0.0.1:9090/api/v1/query?" + urllib.parse.urlencode({"query": expression}))[1])["data"]["result"]


def active_alerts(**labels):
    alerts = json.loads(fetch(f"http://{ADDRESS}:9093/api/v2/alerts")[1])
    return [alert for alert in alerts if labels.items() <= alert["labels"].items()]


class Servers:
    def __init__(self, pool):
        self.pool, self.folder, self.mails, self.posts = pool, pool.work, [], []
        self.webhook_status = 204

    def start(self, rules):
        folder = self.folder
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=lab",
                        "-addext", f"subjectAltName=IP:{ADDRESS}", "-keyout", folder / "key", "-out", folder / "ca"], check=True, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(folder / "ca", folder / "key")
        self.mail_server = Controller(
            self, hostname=ADDRESS, port=587, tls_context=tls, require_starttls=True, auth_required=True, ready_timeout=30,
            server_hostname="lab",
            authenticator=lambda *call: AuthResult(success=call[-1].password == SECRET.encode(), handled=False))
        self.mail_server.start()
        self.web_server = ThreadingHTTPServer((ADDRESS, 8080), self.webhook())
        threading.Thread(target=self.web_server.serve_forever, daemon=True).start()
        (folder / "textfiles").mkdir()
        self.spawn("prometheus-node-exporter", "--collector.disable-defaults", "--collector.textfile",
                   f"--collector.textfile.directory={folder}/textfiles", "--web.listen-address=127.0.0.1:9100")
        (folder / "alertmanager.yml").write_text(json.dumps({"route": {"receiver": "nobody"}, "receivers": [{"name": "nobody"}]}))
        self.spawn("prometheus-alertmanager", f"--config.file={folder}/alertmanager.yml", f"--storage.path={folder}/alertmanager",
                   "--cluster.listen-address=", f"--web.listen-address={ADDRESS}:9093")
        jobs = {"holdfast": [f"10.77.0.{host}:9694" for host in (1, 2, 3)], "textfile": ["127.0.0.1:9100"]}
        (folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "2s", "evaluation_interval": "2s"}, "rule_files": [str(rules)],
            "alerting": {"alertmanagers": [{"static_configs": [{"targets": [f"{ADDRESS}:9093"]}]}]},
            "scrape_configs": [{"job_name": name, "static_configs": [{"targets": targets}]} for name, targets in jobs.items()]}))
        self.spawn("prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/data", "--web.listen-address=127.0.0.1:9090")

    def spawn(self, *words):
        self.pool.spawn(*words, stderr=open(self.folder / f"{words[0]}.log", "w"))

    def stop(self):
        """The other servers end with the lab."""
        self.mail_server.stop()
        self.web_server.shutdown()
        self.web_server.server_close()

    async def handle_DATA(self, server, session, envelope):
        self.mails.append(email.message_from_bytes(envelope.content, policy=email.policy.strict))
        return "250 OK"

    def webhook(servers):
        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                if self.path == "/hangs":
                    return time.sleep(60)
                status = servers.webhook_status if self.headers["Authorization"] == f"Bearer {SECRET}" else 401
                if status == 204:
                    servers.posts.append(body)
                self.send_response(status)
                self.end_headers()

            def log_message(self, *words):
                pass

        return Handler
