"""SLIM with MLS, for program.py. The peer runs the SLIM node in its own process, which saves a third one.
Both sides use the blocking calls and a session without retries, which are the fastest."""

import socket
from datetime import timedelta

SECRET = "a secret that only this benchmark uses, of more than 32 characters"
PATIENCE = timedelta(seconds=60)


def start(name):
    import slim_bindings as slim

    tracing = slim.new_tracing_config()
    tracing.log_level = "error"
    slim.initialize_with_configs(slim.new_runtime_config(), tracing, [slim.new_service_config()])
    service = slim.get_global_service()
    own = slim.Name("bench", "reach", name)
    return slim, service, service.create_app_with_secret(own, SECRET), own


class Slim:
    """The first byte of a message says what to do."""

    async def open(self, address):
        slim, service, self.app, own = start("near")
        connection = service.connect(slim.new_insecure_client_config(f"http://{address}"))
        self.app.subscribe(own, connection)
        far = slim.Name("bench", "reach", "far")
        self.app.set_route(far, connection)
        mls = slim.MlsSettings(header_integrity_validation_percent=0, max_seen_control_message_ids_size=None)
        config = slim.SessionConfig(
            session_type=slim.SessionType.POINT_TO_POINT,
            max_retries=None,
            interval=None,
            metadata={},
            mls_settings=mls,
        )
        self.session = self.app.create_session_and_wait(config, far)

    async def ask(self, payload):
        self.session.publish(b"e" + payload, None, None)
        return self.session.get_message(PATIENCE).payload

    async def send(self, count, payload):
        message = b"s" + payload
        for _ in range(count):
            self.session.publish(message, None, None)
        self.session.publish(b"d", None, None)
        if int(self.session.get_message(PATIENCE).payload) != count:
            raise RuntimeError("SLIM has lost messages")

    async def receive(self, count):
        self.session.publish(b"f" + str(count).encode(), None, None)
        for _ in range(count):
            self.session.get_message(PATIENCE)

    async def peer(self, _):
        slim, service, app, _ = start("far")
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            address = f"127.0.0.1:{probe.getsockname()[1]}"
        service.run_server(slim.new_insecure_server_config(address))
        print(address, flush=True)
        session = app.listen_for_session(PATIENCE)
        if session.config().mls_settings is None:
            raise RuntimeError("the session does not use MLS")
        seen = 0
        while True:
            message = session.get_message(None).payload
            what = message[:1]
            if what == b"e":
                session.publish(message[1:], None, None)
            elif what == b"s":
                seen += 1
            elif what == b"d":
                session.publish(str(seen).encode(), None, None)
                seen = 0
            else:
                for _ in range(int(message[1:])):
                    session.publish(b"x" * 64, None, None)
