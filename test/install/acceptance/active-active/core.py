"""The core of the sample application: a health page on loopback, and a worker that never reconnects to its broker."""

import http.server
import pathlib
import ssl
import sys
import threading
import time

import pika

ADDRESS = sys.argv[1]
VERSION = pathlib.Path('/etc/core-version').read_bytes()


def work():
    tls = pika.SSLOptions(ssl.create_default_context(cafile='/mnt/ca.crt'), ADDRESS)
    login = pika.PlainCredentials('app', 'app-password')
    while True:
        try:
            channel = pika.BlockingConnection(pika.ConnectionParameters(ADDRESS, 5671, '/', login, ssl_options=tls)).channel()
            channel.basic_consume('tasks', lambda *task: print('done', task[3].decode(), flush=True), auto_ack=True)
            break
        except (pika.exceptions.AMQPError, OSError):
            time.sleep(3)
    channel.start_consuming()


class Health(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(VERSION)


threading.Thread(target=work, daemon=True).start()
http.server.ThreadingHTTPServer(('127.0.0.1', 8000), Health).serve_forever()
