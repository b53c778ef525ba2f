// The engine of an agent: a broker that keeps encrypted mail for the whole swarm. If it does not
// answer, the agent starts without it and connects later. Errors in the settings are reported at
// once.

import { readFile } from 'node:fs/promises'
import { type Clock, describeError, type Logger, sleep } from '@myelin/base'
import { EngineError, engineKeepers, type MailEngine, openEngine } from '@myelin/engines'
import { type HealthLine, NodeError } from '@myelin/feature'
import type { AgentId } from '@myelin/identity'
import {
  type MailKeeper,
  type MailKeepers,
  type PeerRecordStore,
  type SealedPathParts,
  sealedPath,
} from '@myelin/mail'
import { type Credentials, decodeCredentials } from '@myelin/session'
import type { Configuration } from '../configuration/config-settings.ts'
import { type AgentCore, publicRecord } from '../core.ts'
import { EnginePublication } from './engine-publication.ts'

const retryMs = 5_000
/** How often the agent checks whether it has a newer one. A certificate may last only minutes. */
const recordCheckMs = 600_000
const certificateCheckMs = 5_000

export interface AgentEngineParts
  extends Pick<SealedPathParts, 'signer' | 'random' | 'recordOf' | 'refusalOf'> {
  readonly agent: Pick<AgentCore, 'security' | 'fabric' | typeof publicRecord>
  readonly configuration: Configuration
  readonly records: PeerRecordStore
  readonly clock: Clock
  readonly logger: Logger
  /** Resolves with the fault for which mail is refused, or with nothing. */
  take(sealed: Uint8Array): Promise<string | undefined>
}

export interface AgentEngine extends AsyncDisposable {
  health(): HealthLine
  /** Returns what an agent has left at the broker, unverified. Rejects if the broker does not answer. */
  credentialsOf(agent: AgentId): Promise<Credentials | undefined>
}

/**
 * Returns undefined if the settings name none. Throws the errors of `openEngine` for wrong
 * settings, and `NODE_CONFIGURATION`.
 */
export async function openAgentEngine(parts: AgentEngineParts): Promise<AgentEngine | undefined> {
  const { configuration, clock, logger } = parts
  const { engine: url, engineUser: user, enginePasswordFile } = configuration.relay
  if (url === undefined) return undefined
  const password = await passwordOf(enginePasswordFile)
  const stop = new AbortController()
  let engine: MailEngine | undefined
  let failure: EngineError | undefined
  // Only at the start can an error reach the caller. Later, an operator may still mend the server.
  const find = async (isStart = false) => {
    try {
      engine = await openEngine({ url, user, password, clock, logger })
      return useEngine(engine, parts)
    } catch (error) {
      if (!(error instanceof EngineError)) throw error
      if (isStart && error.code !== 'ENGINE_UNREACHABLE') throw error
      if (error.message !== failure?.message)
        logger.log('warn', 'engine-unreachable', { reason: error.message })
      failure = error
      return undefined
    }
  }
  let used = await find(true)
  const seek = async () => {
    while (used === undefined) {
      await sleep(clock, retryMs, stop.signal)
      used = await find()
    }
  }
  const seeking = seek().catch((error) => {
    if (!stop.signal.aborted) logger.log('error', 'engine-failed', { reason: describeError(error) })
  })
  return {
    health: () => healthOf(engine === undefined ? failure : engine.trouble, engine?.warning),
    async credentialsOf(agent) {
      if (engine?.isOpen !== true) throw new Error('there is no connection to the broker')
      const encoded = await engine.findCertificate?.(agent)
      const decoded = encoded && decodeCredentials(encoded)
      return decoded?.ok ? decoded.value : undefined
    },
    [Symbol.asyncDispose]: async () => {
      stop.abort(new Error('the agent is closed'))
      await seeking
      await used?.[Symbol.asyncDispose]()
    },
  }
}

function healthOf(trouble: EngineError | undefined, warning: MailEngine['warning']): HealthLine {
  if (trouble === undefined && warning) return { check: 'broker', state: 'warning', ...warning }
  if (trouble === undefined) return { check: 'broker', state: 'ok', says: 'the broker answers' }
  const state = trouble.code === 'ENGINE_FULL' ? 'warning' : 'fault'
  const mend = 'check the server in relay.engine; mail waits in the outbox, and goes on by itself'
  return { check: 'broker', state, says: trouble.message, mend }
}

async function passwordOf(path: string | undefined): Promise<string | undefined> {
  if (path === undefined) return undefined
  try {
    return (await readFile(path, 'utf8')).trim()
  } catch (cause) {
    // The message leaves out the name of the file, because it may be the password itself, entered in the wrong place.
    const { code = 'no answer' } = cause as NodeJS.ErrnoException
    const message = `cannot read the file in relay.enginePasswordFile (${code}); correct the setting or the file`
    throw new NodeError('NODE_CONFIGURATION', message, { kind: 'usage' })
  }
}

/** Sends and receives mail over the broker, until disposed. */
function useEngine(engine: MailEngine, parts: AgentEngineParts): AsyncDisposable {
  const { agent, records, take, clock, logger } = parts
  const { id } = agent.fabric
  const used = new AsyncDisposableStack()
  used.use(engine)
  used.use(warnOfLoss(engine, logger))
  const certificate = used.use(
    new EnginePublication({
      engine,
      clock,
      logger,
      checkMs: certificateCheckMs,
      // A restored copy would replace the newer certificate of an original that still runs.
      current: () =>
        agent.security.access.judge.isHeld
          ? undefined
          : agent.security.certificates.credentials?.encoded,
      publish: async (encoded) => await engine.tellCertificate?.(id, encoded),
    }),
  )
  const keepers = after(certificate, engineKeepers(engine, records, clock))
  used.use(agent.fabric.mailbox.addPath(sealedPath({ ...parts, name: 'relay', keepers })))
  used.use(
    engine.fetch(id, async (sealed) =>
      (await take(sealed)) === 'mail_no_room' ? 'later' : 'done',
    ),
  )
  used.use(
    new EnginePublication({
      engine,
      clock,
      logger,
      checkMs: recordCheckMs,
      current: () => agent[publicRecord]().encoded,
      publish: (encoded) => engine.tellRecord(id, encoded),
    }),
  )
  return used
}

/** A recipient deletes the mail of a stranger whose certificate it cannot find, so that goes first. */
function after(certificate: EnginePublication, keepers: MailKeepers): MailKeepers {
  const delayed = (keeper: MailKeeper): MailKeeper => ({
    ...keeper,
    keep: (...words) => certificate.flush().then(() => keeper.keep(...words)),
  })
  return {
    ...keepers,
    of(agent) {
      const found = keepers.of(agent)
      return { ...found, open: found.open.map(delayed) }
    },
  }
}

function warnOfLoss(engine: MailEngine, logger: Logger): Disposable {
  let { storeId } = engine
  return engine.watch(() => {
    if (storeId !== undefined && storeId !== engine.storeId) {
      const reason = `${engine.name} has lost its mail; senders repeat what has no receipt yet`
      logger.log('warn', 'engine-emptied', { reason })
    }
    storeId = engine.storeId
  })
}
