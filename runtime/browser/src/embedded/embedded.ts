// Puts the agent of web pages on a host: its home in the host's file, its sessions on the host's sockets.

import { describeError } from '@myelin/base'
import { Refusal, reply } from '@myelin/fabric'
import { agentNameRule, readAgentName } from '@myelin/identity'
import { jsonType } from '@myelin/wire'
import { assembleAgent, type Platform } from '../assembly.ts'
import type { createAgent } from '../create-agent.ts'
import { hostError } from './errors.ts'
import type { Host } from './host.ts'
import { openHostHome } from './host-home.ts'
import { hostTransport } from './host-transport.ts'

/** Myelin in an engine. The members are those of `myelin/browser`. */
export interface Embedded {
  /** `home` is what `openFile` of the host gets. Throws `EMBEDDED_HOME`, `EMBEDDED_DAMAGED` and `EMBEDDED_HOST`. */
  readonly createAgent: typeof createAgent
  readonly Refusal: typeof Refusal
  readonly reply: typeof reply
  readonly jsonType: typeof jsonType
}

export function embeddedIn(host: Host): Embedded {
  requireFunctions(host)
  const platform: Platform = {
    openHome: (name, parts) => openHostHome(host, name, parts),
    transport: hostTransport(host),
    listenAdvice: `this app; start that agent with --listen /ip4/0.0.0.0/tcp/4682${host.connect ? '' : '/ws'}`,
  }
  return {
    createAgent: async (options) => {
      const name = options?.name ?? 'app'
      if (typeof name !== 'string' || readAgentName(name) === undefined)
        throw hostError(`the name of the agent is invalid; use ${agentNameRule}`)
      return await assembleAgent({ ...options, name }, platform)
    },
    Refusal,
    reply,
    jsonType,
  }
}

function requireFunctions(host: Host): void {
  const has = (name: keyof Host) => typeof host?.[name] === 'function'
  const lacking: string[] = (['random', 'monotonicMs', 'setTimer'] as const).filter(
    (name) => !has(name),
  )
  if (!has('connect') && !has('webSocket')) lacking.push('connect or webSocket')
  if (lacking.length > 0) throw hostError(`the host lacks ${lacking.join(', ')}; add that`)
  try {
    const probe = new Uint8Array(16)
    host.random(probe)
    if (probe.every((byte) => byte === 0)) throw new Error('it has not filled the bytes')
  } catch (cause) {
    throw hostError(`the host gives no random bytes: ${describeError(cause)}`, cause)
  }
}
