import CommandKit
import Primitives
import Topology

/// A cluster for Kubernetes: a StatefulSet a region, and one whose pod attaches to them.
///
/// It names no namespace, and its hosts are names within any.
struct KubernetesManifest {
    /// A label of the pods is their set's name, a hyphen and ten digits of a hash, in 63 bytes.
    private static let setBytesMax = 52

    private let source: TopologySource
    private let image: String
    private var topology: Topology { self.source.topology }
    private var name: String { self.topology.name }

    init(_ source: TopologySource, image: String) throws(ClusterError) {
        let (topology, name) = (source.topology, source.topology.name)
        for region in topology.regions where "\(name)-\(region.name)".count > Self.setBytesMax {
            throw ClusterError(
                "\(name)-\(region.name) is too long for a StatefulSet, whose name has at most "
                    + "\(Self.setBytesMax) bytes",
                hint: "Give the topology a shorter 'name'."
            )
        }
        self.image = image
        self.source = try source.placed { node in
            let region = topology.region(node.region)
            return "\(name)-\(region.name)-\(node.id.index - region.nodes[0].index).\(name)-nodes"
        }
    }

    var manifest: Manifest {
        let regions = self.topology.regions.flatMap { [self.nodes(of: $0), self.budget(of: $0)] }
        let parts = [self.configMap, self.names] + regions + [self.attach, self.endpoints]
        let text = """
            \(Manifest.mark)
            #
            #   openssl rand -hex 32 |
            #     kubectl create secret generic \(self.name) --from-file=key=/dev/stdin
            #   kubectl apply -f kubernetes.yaml
            #   kubectl exec \(self.name)-0 -- atoll status
            \(parts.lines { "---\n" + $0 })
            """
        return Manifest(main: Manifest.File("kubernetes.yaml", text))
    }

    // MARK: Objects

    /// Another topology makes other pods, and those that are not replaced yet keep theirs.
    private var mapName: String { "\(self.name)-\(self.source.digest)" }

    private var configMap: String {
        """
        \(self.head("v1", "ConfigMap", self.mapName))
        immutable: true
        data:
          \(Container.topologyName): |
        \(String(decoding: self.source.bytes, as: UTF8.self).indented(by: 4))
        """
    }

    private var names: String {
        """
        \(self.head("v1", "Service", self.name + "-nodes"))
        spec:
          clusterIP: None
          # Nodes must find each other to become ready.
          publishNotReadyAddresses: true
          selector:
        \(self.labels("node").indented(by: 4))
        """
    }

    private func nodes(of region: Topology.Region) -> String {
        let agents = self.topology.node(region.nodes[0]).agentPort
        let container = """
            args: [agent, \(Container.topology), --host, $(POD_NAME).\(self.name)-nodes,
              --data, \(Container.nodeData)]
            readinessProbe:
              exec: {command: [test, -e, \(Container.readyFile)]}
              periodSeconds: 2
              timeoutSeconds: 5
            # Probes the agent, so that a fault can keep the node down. Ports differ by pod.
            livenessProbe:
              exec:
                command: [bash, -c, ': </dev/tcp/127.0.0.1/$((\(agents) + ${POD_NAME##*-}))']
              timeoutSeconds: 5
              failureThreshold: 6
            """
        return self.statefulSet(
            "\(self.name)-\(region.name)",
            service: self.name + "-nodes",
            replicas: region.nodes.count,
            labels: self.labels("node", region),
            container: container
        )
    }

    private func budget(of region: Topology.Region) -> String {
        """
        \(self.head("policy/v1", "PodDisruptionBudget", "\(self.name)-\(region.name)"))
        spec:
          maxUnavailable: 1
          selector:
            matchLabels:
        \(self.labels("node", region).indented(by: 6))
        """
    }

    private var attach: String {
        self.statefulSet(
            self.name,
            service: self.name,
            replicas: 1,
            labels: self.labels("attach"),
            container: """
                args: \(Container.attach)
                # The gateway listens before any node serves.
                startupProbe:
                  exec:
                    command: [grep, -q, '"phase": *"ready"',
                      \(Container.volume)/\(self.name)/cluster.json]
                  periodSeconds: 2
                  timeoutSeconds: 5
                  failureThreshold: 60
                readinessProbe:
                  tcpSocket: {port: \(self.topology.gatewayPort)}
                  periodSeconds: 2
                """
        )
    }

    private var endpoints: String {
        """
        \(self.head("v1", "Service", self.name))
        spec:
          selector:
        \(self.labels("attach").indented(by: 4))
          ports:
            - {name: gateway, port: \(self.topology.gatewayPort)}
        \(self.topology.regions.lines { "    - {name: region-\($0.name), port: \($0.port)}" })
        """
    }

    // MARK: Their parts

    private func head(_ version: String, _ kind: String, _ name: String) -> String {
        """
        apiVersion: \(version)
        kind: \(kind)
        metadata:
          name: "\(name)"
          labels:
        \(self.labels().indented(by: 4))
        """
    }

    /// Names stand in quotes: to YAML a region `no` is false.
    private func labels(_ component: String? = nil, _ region: Topology.Region? = nil) -> String {
        let labels = [
            "app.kubernetes.io/name: atoll",
            "app.kubernetes.io/instance: \"\(self.name)\"",
            component.map { "app.kubernetes.io/component: \($0)" },
            region.map { "atoll/region: \"\($0.name)\"" },
        ]
        return labels.compactMap { $0 }.joined(separator: "\n")
    }

    private func statefulSet(
        _ name: String,
        service: String,
        replicas: Int,
        labels: String,
        container: String
    ) -> String {
        let spread = """

            topologySpreadConstraints:
              - maxSkew: 1
                topologyKey: kubernetes.io/hostname
                whenUnsatisfiable: ScheduleAnyway
                labelSelector:
                  matchLabels:
            \(labels.indented(by: 8))
            """
        return """
            \(self.head("apps/v1", "StatefulSet", name))
            spec:
              serviceName: "\(service)"
              replicas: \(replicas)
              podManagementPolicy: Parallel
              selector:
                matchLabels:
            \(labels.indented(by: 6))
              volumeClaimTemplates:
                - metadata: {name: data}
                  spec:
                    accessModes: [ReadWriteOnce]
                    resources: {requests: {storage: 10Gi}}
              template:
                metadata:
                  labels:
            \(labels.indented(by: 8))
                spec:
            \((self.pod(container) + (replicas > 1 ? spread : "")).indented(by: 6))
            """
    }

    private func pod(_ container: String) -> String {
        """
        automountServiceAccountToken: false
        enableServiceLinks: false
        securityContext:
          runAsNonRoot: true
          runAsUser: \(Container.user)
          runAsGroup: \(Container.user)
          fsGroup: \(Container.user)
          fsGroupChangePolicy: OnRootMismatch
          seccompProfile: {type: RuntimeDefault}
        containers:
          - name: atoll
            image: "\(self.image)"
            imagePullPolicy: IfNotPresent
        \(container.indented(by: 4))
            env:
              - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
              - name: ATOLL_HOSTS_KEY
                valueFrom: {secretKeyRef: {name: "\(self.name)", key: key}}
            resources: {requests: {cpu: 100m, memory: 256Mi}}
            securityContext:
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities: {drop: [ALL]}
            volumeMounts:
              - {name: data, mountPath: \(Container.volume)}
              - {name: topology, mountPath: \(Container.topologyFolder), readOnly: true}
              - {name: tmp, mountPath: /tmp}
        volumes:
          - {name: topology, configMap: {name: "\(self.mapName)"}}
          - {name: tmp, emptyDir: {}}
        """
    }
}
