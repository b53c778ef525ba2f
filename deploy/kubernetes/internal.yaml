# The agents. They are reached by the balancer and by each other, and reach the authority.
apiVersion: v1
kind: Namespace
metadata:
  name: myelin-internal
  labels: { pod-security.kubernetes.io/enforce: restricted }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: agent, namespace: myelin-internal }
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: myelin-dmz } }
        - podSelector: {}
      ports: [{ port: 8080 }, { port: 8443 }]
    - from: [{ podSelector: { matchLabels: { app: prometheus } } }]
      ports: [{ port: 9464 }]
  egress:
    - to: [{ podSelector: {} }]
    - to: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: myelin-secure } } }]
      ports: [{ port: 80 }, { port: 443 }]
    - to: [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: kube-system } } }]
      ports: [{ port: 53, protocol: UDP }, { port: 53, protocol: TCP }]
---
apiVersion: v1
kind: Service
metadata: { name: agent, namespace: myelin-internal }
spec:
  clusterIP: None
  selector: { app: agent }
  ports:
    - { name: sessions, port: 8080 }
    - { name: nnp, port: 8443 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: agent, namespace: myelin-internal }
spec:
  replicas: 2
  serviceName: agent
  # An agent that is not ready must not keep the others from starting.
  podManagementPolicy: Parallel
  selector: { matchLabels: { app: agent } }
  template:
    metadata: { labels: { app: agent } }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        # Otherwise the kubelet opens every key to the group at each mount.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      initContainers:
        # Creates the agent once, and enrols it with each new token.
        - name: prepare
          image: localhost/myelin:0.5.0
          workingDir: /var/lib/myelin
          command:
            - sh
            - -ec
            - |
              umask 077
              if [ ! -d home ]; then
                rm -rf new-home new-home.toml
                myelin init --name "$MYELIN_NAME" --home new-home --config new-home.toml
                rm new-home.toml
                mv new-home home
              fi
              # Some storage drivers apply fsGroup themselves, whatever the policy says.
              chmod -R go-rwx home
              token="/run/secrets/tokens/$MYELIN_NAME"
              if [ -s "$token" ] && ! sha256sum --check --status enrolled 2>/dev/null; then
                if myelin enrol - --home home < "$token"; then sha256sum "$token" > enrolled; fi
              fi
              if [ ! -e enrolled ]; then
                echo "not enrolled; put a new token for $MYELIN_NAME into the Secret tokens" >&2
                exit 1
              fi
          env:
            - { name: MYELIN_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
          terminationMessagePolicy: FallbackToLogsOnError
          resources: { requests: { cpu: 500m, memory: 256Mi }, limits: { memory: 1Gi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: home, mountPath: /var/lib/myelin }
            - { name: tokens, mountPath: /run/secrets/tokens, readOnly: true }
      containers:
        - name: agent
          image: localhost/myelin:0.5.0
          args: [up, --home, /var/lib/myelin/home]
          env:
            - { name: MYELIN_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: MYELIN_LISTEN, value: '["/ip4/0.0.0.0/tcp/8080/ws"]' }
            - { name: MYELIN_NNP__LISTEN, value: '["/ip4/0.0.0.0/tcp/8443/tls"]' }
            - { name: MYELIN_CERTIFICATES__ADMISSION, value: require }
            - { name: MYELIN_CERTIFICATES__REVOCATION, value: hard }
            - { name: MYELIN_METRICS__HOST, value: 0.0.0.0 }
            - { name: MYELIN_METRICS__PORT, value: "9464" }
          ports: [{ containerPort: 8080 }, { containerPort: 8443 }, { containerPort: 9464 }]
          # A fault in the health report makes the pod unready. Only a process that does not answer is restarted.
          startupProbe: { httpGet: { path: /livez, port: 9464 }, periodSeconds: 5, timeoutSeconds: 5, failureThreshold: 60 }
          readinessProbe: { httpGet: { path: /readyz, port: 9464 }, timeoutSeconds: 5 }
          livenessProbe: { httpGet: { path: /livez, port: 9464 }, periodSeconds: 30, timeoutSeconds: 10 }
          resources: { requests: { cpu: 500m, memory: 256Mi }, limits: { memory: 1Gi } }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts: [{ name: home, mountPath: /var/lib/myelin }]
      volumes:
        # One key for each pod; see README.md. 288 is mode 0440.
        - { name: tokens, secret: { secretName: tokens, defaultMode: 288, optional: true } }
  volumeClaimTemplates:
    - metadata: { name: home }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
