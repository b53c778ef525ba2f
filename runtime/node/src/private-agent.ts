// An agent for one program, which talks to it over a stream and owns it. The agent ends with the
// program, even if the program is killed.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Configuration, ConfiguredAgent, NodeAgent } from '@myelin/agent'
import { reportSending } from '@myelin/agent'
import type { Logger } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import {
  answerUsualTypes,
  type Daemon,
  type DaemonOptions,
  handlerPatienceMs,
  openDoor,
} from '@myelin/daemon'
import type { DoorLimits } from '@myelin/door'
import { dialDoor, relay } from '@myelin/door/socket'
import { NodeError } from '@myelin/feature'
import { lockBeside } from '@myelin/storage'
import { type ByteStream, TransportError } from '@myelin/transport'
import { createAgent } from './create-agent.ts'
import { startDaemon } from './start-daemon.ts'

/** Time for another process to start the agent on a busy machine, or to finish its open work. */
const turn = { attemptsMax: 300, pauseMs: 100 }

/** The time in which the program adds its first handlers, in ms. `myelin send` waits longer for a refusal. */
const handlersMs = 0.75 * handlerPatienceMs

export interface PrivateAgentOptions {
  readonly configuration: Configuration
  /** The folder of the agent, which is created if it does not exist. Without it, the agent lives in memory. */
  readonly home: string | undefined
  readonly passphrase: string | undefined
  readonly logger: Logger
  /** What the program may do. By default it may do everything. */
  readonly only?: DoorLimits
  readonly signal: AbortSignal
  /** With it, the agent stays for other programs that share it, and calls this when it begins to. */
  readonly onStay?: (() => void) | undefined
  /** Called every five seconds while the closing agent still sends, so that its program can wait for it. */
  readonly onSending?: (() => void) | undefined
}

/**
 * Serves the program, and resolves when it has gone. If the agent of the home is running already,
 * the program shares it with others.
 */
export async function servePrivately(
  program: ByteStream,
  {
    configuration,
    home,
    passphrase,
    logger,
    only = {},
    signal,
    onStay,
    onSending,
  }: PrivateAgentOptions,
): Promise<void> {
  let release = (): void => {}
  const hold = (made: NodeAgent): void => {
    release = (made as NodeAgent & Pick<ConfiguredAgent, 'fabric'>).fabric.earlyArrivals.hold()
    if (onSending) made.closeSignal.addEventListener('abort', () => reportSending(made, onSending))
  }
  if (home === undefined) {
    const prepare = (made: NodeAgent): void => {
      hold(made)
      answerUsualTypes(made)
    }
    await using agent = await createAgent({ ...configuration, passphrase, logger, prepare })
    await using door = openDoor(agent, { logger })
    systemClock.setTimer(handlersMs, release)
    await untilAborted(door.serve(program, only), signal)
    return
  }
  const found = await joinOrStart(
    { configuration, home, passphrase, logger, prepare: hold },
    signal,
  )
  if (!('door' in found)) return await untilAborted(relay(program, found, only), signal)
  await using daemon = found
  systemClock.setTimer(handlersMs, release)
  await untilAborted(daemon.door.serve(program, only), signal)
  if (onStay === undefined || signal.aborted) return
  const vacated = daemon.door.vacated()
  if (vacated !== undefined) onStay()
  await untilAborted(vacated ?? Promise.resolve(), signal)
  // A program that comes from now on starts the agent again, instead of joining one that ends.
  await daemon.door[Symbol.asyncDispose]()
}

/** Of several processes that find no agent in a home, one starts it, and the others wait for its door. */
async function joinOrStart(
  options: DaemonOptions,
  signal: AbortSignal,
): Promise<(Pick<Daemon, 'door'> & AsyncDisposable) | ByteStream> {
  const { home } = options
  const message = `another process is starting the agent in ${home}, and does not finish; stop it`
  const busy = (cause: unknown) => new NodeError('NODE_DAEMON_RUNS', message, { cause })
  for (let attempt = 1; ; attempt += 1) {
    try {
      const running = await runningDoor(home)
      if (running !== undefined) return running
      await using held = new AsyncDisposableStack()
      // The lock lasts until the agent has closed its stores, which may be after its door.
      held.use(lockBeside(join(home, 'door'), busy))
      const { door } = held.use(await startDaemon(options))
      const own = held.move()
      return { door, [Symbol.asyncDispose]: () => own.disposeAsync() }
    } catch (error) {
      // The other agent is starting, or ending.
      const isPassing = error instanceof NodeError && error.code === 'NODE_DAEMON_RUNS'
      if (!isPassing || attempt >= turn.attemptsMax || signal.aborted) throw error
    }
    await sleep(turn.pauseMs)
  }
}

/** Whether such an agent has the home, also while it starts or ends. */
export function hasPrivateAgent(home: string): boolean {
  const busy = new Error()
  try {
    using _turn = lockBeside(join(home, 'door'), () => busy)
    return false
  } catch (error) {
    if (error !== busy) throw error
    return true
  }
}

async function runningDoor(home: string): Promise<ByteStream | undefined> {
  if (!existsSync(home)) return undefined
  try {
    return await dialDoor(home)
  } catch (error) {
    if (error instanceof TransportError && error.code === 'TRANSPORT_REFUSED') return undefined
    throw error
  }
}

function untilAborted(served: Promise<void>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    served.then(resolve, reject)
    if (signal.aborted) resolve()
    signal.addEventListener('abort', () => resolve(), { once: true })
  })
}
