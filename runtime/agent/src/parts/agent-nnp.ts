// Accepts peers that support only the neural network protocol. The same authorities, roles, rules
// and restraints apply to them as in sessions, and their messages go to the same handlers.

import type { AgentAccess, AgentCertificates } from '@myelin/admission'
import { type Clock, err, type Logger, type Metrics, ok } from '@myelin/base'
import { dialOptions } from '@myelin/config'
import type { Fabric } from '@myelin/fabric'
import { NodeError } from '@myelin/feature'
import { type NnpAdmission, type NnpEndpoint, nnpEndpoint } from '@myelin/gateway'
import type { SecurityLog } from '@myelin/guard'
import {
  attestationOid,
  capabilitiesOf,
  certifiedKeyOf,
  decodeCertificate,
  networkOf,
} from '@myelin/identity/x509'
import type { Configuration } from '../configuration/config-settings.ts'

export interface AgentNnpParts {
  readonly agent: Pick<Fabric, 'name' | 'receive'>
  readonly configuration: Configuration
  readonly certificates: AgentCertificates
  readonly access: Pick<AgentAccess, 'guard' | 'judge'>
  readonly log: SecurityLog
  readonly metrics: Metrics
  readonly clock: Clock
  readonly logger: Logger
}

/** Throws `NODE_CERTIFICATE` if the agent has no certificate for a network, or no authorities to verify others. */
export function agentNnp(parts: AgentNnpParts): NnpEndpoint {
  const { agent, configuration, certificates, log, metrics, clock, logger } = parts
  const { identity } = certificates
  if (configuration.htx.isRequired) {
    const message =
      'the neural network protocol has no camouflage, and htx.isRequired is set; use another agent for it'
    throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
  }
  const own = ownNetwork(certificates)
  if (identity === undefined || own === undefined) {
    const hint =
      'set certificates.admission, anchorsFile, chainFile and keyFile, with a certificate that names a network'
    const message = `the neural network protocol needs certificates; ${hint}`
    throw new NodeError('NODE_CERTIFICATE', message, { kind: 'usage' })
  }
  const nnp = nnpEndpoint({
    clock,
    log,
    logger,
    own: { ...own, name: agent.name, layers: configuration.nnp.layers.map(Number) },
    admission: admissionOf(parts),
    receive: (message, from, gate) => agent.receive(message, from, gate),
    tls: {
      identity: () => certificates.identity ?? identity,
      versionMin: configuration.tls.versionMin,
      balancers: configuration.access.balancers,
      ...dialOptions(configuration),
    },
  })
  const help = 'Peers connected by the neural network protocol.'
  metrics.read('gauge', { name: 'myelin_nnp_peers', help }, () => [[[], nnp.peers().length]])
  return nnp
}

function ownNetwork({ credentials }: AgentCertificates) {
  const [encoded] = credentials?.chain ?? []
  const leaf = encoded === undefined ? undefined : decodeCertificate(encoded)
  if (leaf?.ok !== true) return undefined
  const [network, capabilities] = [networkOf(leaf.value), capabilitiesOf(leaf.value)]
  if (!network.ok || !capabilities.ok) return undefined
  return { network: network.value, capabilities: capabilities.value }
}

function admissionOf({ certificates, access }: AgentNnpParts): NnpAdmission {
  const { verifier } = certificates
  const { guard, judge } = access
  return {
    admit: ({ chain, role, remoteAddress }) => {
      const verified = verifier.verify(chain, { purpose: role })
      if (!verified.ok) return verified
      const { agent, network, capabilities: granted, expiresMs } = verified.value
      if (agent === undefined || network === undefined) return err('network_missing')
      const postQuantumKey = certifiedKeyOf(verified.value.path)
      const isAttested = verified.value.leaf.extensions.has(attestationOid)
      const certificate = {
        capabilities: granted,
        expiresMs,
        postQuantumKey,
        ...(isAttested && { isAttested }),
      }
      const decision = judge.certified(agent, certificate, remoteAddress)
      if (!decision.isAdmitted) return err(decision.reason)
      const { roles } = decision
      return ok({
        agent,
        network,
        capabilities: granted,
        gate: (capabilities) =>
          guard.gate(agent, { roles, capabilities, expiresMs }, remoteAddress),
      })
    },
    watch: (changed) => {
      const watches = new DisposableStack()
      watches.use(guard.watch(changed))
      watches.use(judge.postQuantum.pins.watch(() => changed()))
      return watches
    },
  }
}
