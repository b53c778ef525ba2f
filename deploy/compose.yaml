# Zones as networks: outside is in reach of the balancer alone, the authority in reach of the agents alone. The balancer shares a
# network with each agent and no other: it reaches neither Prometheus nor, by `metrics.allow`, the metrics. See README.md for the
# first start.

x-agent: &agent
  image: localhost/myelin:0.5.0
  command: [up, --home, /var/lib/myelin/home]
  # An agent finishes its open work for up to `shutdown.drainMs`, 10 s, and then closes its stores.
  stop_grace_period: 30s
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  deploy: { resources: { limits: { memory: 1g } } }
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:9464/livez').then(({ ok }) => process.exit(ok ? 0 : 1), () => process.exit(1))"]
    interval: 30s

x-agent-environment: &agent-environment
  # Behind the balancer, where TLS has ended, and for the neural network protocol, where it has not.
  MYELIN_LISTEN: '["/ip4/0.0.0.0/tcp/8080/ws"]'
  MYELIN_NNP__LISTEN: '["/ip4/0.0.0.0/tcp/8443/tls"]'
  MYELIN_CERTIFICATES__ADMISSION: require
  MYELIN_CERTIFICATES__REVOCATION: hard
  MYELIN_METRICS__HOST: 0.0.0.0
  MYELIN_METRICS__PORT: "9464"
  # The balancer says who calls, so that lists of networks and rates by network mean the callers.
  MYELIN_ACCESS__BALANCERS: 10.213.1.0/24,10.213.2.0/24
  # By these names Prometheus asks, from the network `internal`.
  MYELIN_METRICS__NAMES: agent-1,agent-2
  MYELIN_METRICS__ALLOW: 10.213.0.0/24

services:
  balancer:
    image: haproxy:3.0-alpine
    networks: [dmz, edge-1, edge-2]
    environment: { MYELIN_SEND_PROXY: "1" }
    # `host`: the balancer sees from where each caller comes, in a Docker Swarm too.
    ports:
      - { target: 8443, published: 8443, protocol: tcp, mode: host }
      - { target: 8444, published: 8444, protocol: tcp, mode: host }
    volumes: ["./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]
    secrets: [edge.pem]
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]

  agent-1:
    <<: *agent
    networks: [edge-1, internal, secure]
    environment: { <<: *agent-environment, MYELIN_NAME: agent-1 }
    volumes: ["agent-1:/var/lib/myelin"]

  agent-2:
    <<: *agent
    networks: [edge-2, internal, secure]
    environment: { <<: *agent-environment, MYELIN_NAME: agent-2 }
    volumes: ["agent-2:/var/lib/myelin"]

  authority:
    image: localhost/myelin:0.5.0
    # Only one service builds the image, because two builds of one tag can collide.
    build: { context: .., dockerfile: deploy/Dockerfile }
    command: [ca, serve, --http, "0.0.0.0:80", --https, "0.0.0.0:443", --host, authority, --ca, /var/lib/myelin/ca]
    networks: [secure]
    # Its user may listen on 80 and 443. Docker allows that by default, and Podman does not.
    sysctls: { net.ipv4.ip_unprivileged_port_start: 0 }
    environment: { SOFTHSM2_CONF: /var/lib/myelin/softhsm2.conf }
    # Its keys are on a token. For a real HSM:
    # devices: ["/dev/bus/usb:/dev/bus/usb"]
    secrets: [token-pin]
    stop_grace_period: 30s
    volumes: ["authority:/var/lib/myelin"]
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

  prometheus:
    image: prom/prometheus:v3.1.0
    networks: [internal]
    volumes: ["./prometheus:/etc/prometheus:ro", "prometheus:/prometheus"]
    restart: unless-stopped

networks:
  dmz: {}
  edge-1: { internal: true, ipam: { config: [{ subnet: 10.213.1.0/24 }] } }
  edge-2: { internal: true, ipam: { config: [{ subnet: 10.213.2.0/24 }] } }
  internal: { internal: true, ipam: { config: [{ subnet: 10.213.0.0/24 }] } }
  secure: { internal: true }

volumes:
  agent-1: {}
  agent-2: {}
  authority: {}
  prometheus: {}

# Mounted with the owner and mode that they have here: 600, of the user who reads them in the container.
secrets:
  edge.pem: { file: ./secrets/edge.pem }
  token-pin: { file: ./secrets/token-pin }
