// Runs the second server of a training beside an agent. It registers with the coordinator, answers it, and
// comes back after a lost connection.

import {
  type Clock,
  describeError,
  type Logger,
  type Random,
  type Result,
  sleep,
} from '@myelin/base'
import { is, type OptionRules } from '@myelin/base/options'
import {
  type Agent,
  type BackoffOptions,
  connectCoordinator,
  type PeerTarget,
  type Received,
  Refusal,
} from '@myelin/fabric'
import type { Coordination } from '@myelin/wire'
import { checkOptions } from '../errors.ts'
import type { StatementSigner } from '../statement-signer.ts'
import { beginMessage, checkMessage, keyMessage, totalMessage, uploadActions } from './messages.ts'
import { SecondServer } from './second-server.ts'

/** Options of `runSecondServer`. */
export interface SecondServerOptions {
  readonly agent: Pick<Agent, 'connect' | 'handle' | 'request' | 'send' | 'sessions'>
  /** Signs the key for which workers encrypt. */
  readonly signer: StatementSigner
  /** The first server. No other agent is answered. */
  readonly coordinator: PeerTarget
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly signal: AbortSignal
  /** Called when the coordinator knows this server. */
  readonly onReady?: () => void
}

const retry: Required<Pick<BackoffOptions, 'firstMs'>> = { firstMs: 500 }

const secondServerRules: OptionRules<SecondServerOptions> = {
  agent: is.object,
  signer: is.object,
  coordinator: is.text,
  clock: is.object,
  random: is.object,
  logger: is.object,
  signal: is.signal,
  onReady: is.callback,
}

/** Works until the signal aborts. */
export async function runSecondServer(options: SecondServerOptions): Promise<void> {
  checkOptions('runSecondServer', options, secondServerRules)
  const { agent, signer, clock, random, logger, signal, onReady } = options
  using server = new SecondServer(random)
  const metadata = keyMessage.encode(await server.key(signer))
  let coordinator = ''
  using _handler = agent.handle('coordination', ({ payload, from }: Received<Coordination>) => {
    if (from !== coordinator) throw new Refusal('this second server has another coordinator')
    return { action: payload.action, body: answer(server, payload) }
  })
  while (!signal.aborted) {
    const lost = Promise.withResolvers<void>()
    const stop = () => lost.resolve()
    signal.addEventListener('abort', stop, { once: true })
    using _peers = agent.sessions.watch((event) => {
      if (event.kind === 'disconnected' && event.agent === coordinator) lost.resolve()
    })
    try {
      const client = await connectCoordinator(agent, options.coordinator, signal)
      coordinator = client.coordinator
      await client.registerAgent(metadata)
      // The pool would end the session in a long round, and the coordinator would take this server for gone.
      using _kept = agent.sessions.keep(client.coordinator)
      onReady?.()
      await lost.promise
    } catch (error) {
      if (!signal.aborted) logger.log('info', 'coordinator-lost', { reason: describeError(error) })
    }
    signal.removeEventListener('abort', stop)
    await sleep(clock, retry.firstMs, signal).catch(() => {})
  }
}

/** Answers a request of the coordinator. Throws a `Refusal`. */
export function answer(server: SecondServer, { action, body }: Coordination): Uint8Array {
  if (action === uploadActions.begin) return taken(server.begin(taken(beginMessage.decode(body))))
  if (action === uploadActions.check) return taken(server.check(taken(checkMessage.decode(body))))
  if (action !== uploadActions.total) throw new Refusal('unknown action; this is a second server')
  const { id, nonces } = taken(totalMessage.decode(body))
  return taken(server.total(id, nonces))
}

function taken<Value>(result: Result<Value, string>): Value {
  if (result.ok) return result.value
  throw new Refusal(result.fault)
}
