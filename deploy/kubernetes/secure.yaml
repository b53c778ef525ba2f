# The authority and its keys. The agents reach it; it reaches nobody.
apiVersion: v1
kind: Namespace
metadata:
  name: myelin-secure
  labels: { pod-security.kubernetes.io/enforce: restricted }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: authority, namespace: myelin-secure }
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: myelin-internal } } }]
      ports: [{ port: 80 }, { port: 443 }]
  egress: []
---
apiVersion: v1
kind: Service
metadata: { name: authority, namespace: myelin-secure }
spec:
  selector: { app: authority }
  ports:
    - { name: lists, port: 80 }
    - { name: enrolment, port: 443 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: authority, namespace: myelin-secure }
spec:
  # One: its register is one SQLite file.
  replicas: 1
  serviceName: authority
  selector: { matchLabels: { app: authority } }
  template:
    metadata: { labels: { app: authority } }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        # Otherwise the kubelet opens every key to the group at each mount.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
        sysctls: [{ name: net.ipv4.ip_unprivileged_port_start, value: "0" }]
      initContainers:
        # Creates the token, the root and the issuer of agents, each once.
        - name: prepare
          image: localhost/myelin:0.5.0
          workingDir: /var/lib/myelin
          command:
            - sh
            - -ec
            - |
              umask 077
              if [ ! -e ca/root.pem ]; then
                touch unfinished
                mkdir -p tokens
                echo "directories.tokendir = $PWD/tokens" > softhsm2.conf
                if [ -z "`ls tokens`" ]; then
                  pin=`cat /run/secrets/token/pin`
                  so_pin=`cat /run/secrets/token-so/pin`
                  softhsm2-util --init-token --free --label ca --pin "$pin" --so-pin "$so_pin"
                fi
                myelin ca init --ca ca --url http://authority.myelin-secure.svc.cluster.local \
                  --set keys.provider=pkcs11 --set keys.modulePath=/usr/lib/softhsm/libsofthsm2.so \
                  --set keys.secretFile=/run/secrets/token/pin
              fi
              # Some storage drivers apply fsGroup themselves, whatever the policy says.
              chmod -R go-rwx ca tokens softhsm2.conf
              if [ -e unfinished ]; then
                myelin ca intermediate agents --ca ca
                rm unfinished
              fi
          env:
            - { name: SOFTHSM2_CONF, value: /var/lib/myelin/softhsm2.conf }
          terminationMessagePolicy: FallbackToLogsOnError
          resources: { requests: { cpu: 100m, memory: 128Mi }, limits: { memory: 512Mi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: home, mountPath: /var/lib/myelin }
            - { name: token, mountPath: /run/secrets/token, readOnly: true }
            - { name: token-so, mountPath: /run/secrets/token-so, readOnly: true }
      containers:
        - name: authority
          image: localhost/myelin:0.5.0
          args:
            - ca
            - serve
            - --http=0.0.0.0:80
            - --https=0.0.0.0:443
            - --host=authority.myelin-secure.svc.cluster.local
            - --ca=/var/lib/myelin/ca
          env:
            - { name: SOFTHSM2_CONF, value: /var/lib/myelin/softhsm2.conf }
          ports: [{ containerPort: 80 }, { containerPort: 443 }]
          readinessProbe: { tcpSocket: { port: 443 } }
          resources: { requests: { cpu: 100m, memory: 128Mi }, limits: { memory: 512Mi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: home, mountPath: /var/lib/myelin }
            - { name: token, mountPath: /run/secrets/token, readOnly: true }
      volumes:
        # See README.md. 288 is mode 0440.
        - { name: token, secret: { secretName: token, defaultMode: 288 } }
        # Only the first start needs it.
        - { name: token-so, secret: { secretName: token-so, defaultMode: 288, optional: true } }
  volumeClaimTemplates:
    - metadata: { name: home }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
