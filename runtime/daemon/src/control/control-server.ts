// The control endpoint of a daemon: a Unix socket in its home for the programs of the same user
// (mode 0600, in a folder of mode 0700). A program that can open the socket may do what the daemon
// may do, and no other can reach it. Calls and answers are never logged, because they contain join
// tokens and payloads.

import type { NodeAgent } from '@myelin/agent'
import { coreOf, runnerOf } from '@myelin/agent'
import {
  type Clock,
  describeError,
  LineReader,
  type Logger,
  MyelinError,
  readReason,
  silentLogger,
  utf8Encode,
} from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { NodeError, type RawLines } from '@myelin/feature'
import { begin, FlowPages, refuseFlow, toJsonForm } from '@myelin/feature/calls'
import { type ByteStream, ipc, type Listener, TransportError } from '@myelin/transport'
import { controlAddress, nearControlAddress } from './control-address.ts'
import type { Control } from './control-client.ts'
import { encodeControlLine, parseControlRequest } from './control-lines.ts'
import type { ControlParts } from './control-parts.ts'
import type { ControlFault, ControlRequest, ControlResponse } from './control-protocol.ts'
import {
  controlConnectionsMax,
  controlLineBytesMax,
  controlLingerMs,
  controlRequestsMax,
} from './limits.ts'
import { callControlMethod, flowMethods, loadMethods, type MethodTable } from './method-table.ts'
import { NetworkEvents } from './network-events.ts'
import { ownMethods } from './own-methods.ts'
import type { PeerKeeper } from './peer-keeper.ts'
import { TurnWriter } from './turn-writer.ts'
import { UpgradedSocket } from './upgraded-socket.ts'

export interface ServeControlOptions extends Pick<ControlParts, 'stop' | 'logFile'> {
  /** The folder in which the socket is created. */
  readonly home: string
  readonly logger?: Logger
  readonly clock?: Clock
  readonly keeper?: PeerKeeper
  readonly reload?: ControlParts['reload']
  readonly listeners?: ControlParts['listeners']
}

export interface ControlServer extends AsyncDisposable {
  readonly address: string
  /** Removes the socket and ends the calls in progress with an error. */
  close(): Promise<void>
}

/** Serves the methods. Throws `NODE_DAEMON_RUNS` if another daemon serves this home. */
export async function serveControl(
  agent: NodeAgent,
  options: ServeControlOptions,
): Promise<ControlServer> {
  const { home, logger = silentLogger, clock = systemClock } = options
  const { keeper, reload, listeners, stop, logFile } = options
  const methods = new Map([...(await loadMethods(runnerOf(agent).features)), ...flowMethods])
  const address = controlAddress(home)
  const transport = ipc({ mode: 0o600, connectionsMax: controlConnectionsMax, logger })
  const events = new NetworkEvents(agent, clock)
  const parts = {
    agent,
    clock,
    events,
    methods,
    stop,
    logFile,
    ...(keeper && { keeper }),
    ...(reload && { reload }),
    ...(listeners && { listeners }),
  }
  const connections = new Set<ControlConnection>()
  let listener: Listener
  try {
    listener = await transport.listen(nearControlAddress(home), (stream) => {
      const connection = new ControlConnection(stream, parts, () => connections.delete(connection))
      connections.add(connection)
    })
  } catch (cause) {
    events[Symbol.dispose]()
    if (!(cause instanceof TransportError) || cause.code !== 'TRANSPORT_IN_USE') throw cause
    throw daemonRuns(home, cause)
  }
  const close = async () => {
    events[Symbol.dispose]()
    await listener.close()
    await Promise.all([...connections].map((connection) => connection.close()))
  }
  return { address, close, [Symbol.asyncDispose]: close }
}

/** Offers the same methods for an agent in this process. Disposing does not affect the agent. */
export function localControl(parts: ControlParts): Control {
  const stop = new AbortController()
  const connection = stop.signal
  const run: Control['call'] = (method, params, { signal = neverAborted } = {}) =>
    callControlMethod(method, params, { ...parts, signal, connection })
  return {
    isOpen: true,
    call: async (method, ...rest) => refuseFlow(method, await run(method, ...rest)),
    follow: (method, params, { signal: given = connection } = {}) =>
      begin(AbortSignal.any([given, connection]), (signal) =>
        run(method, params, { signal }),
      ) as never,
    [Symbol.asyncDispose]: async () => stop.abort(hungUp()),
  }
}

export function daemonRuns(home: string, cause?: unknown): NodeError {
  const message = `the agent in ${home} is running already; stop it first, use another home, or attach a program to it with attachAgent`
  return new NodeError('NODE_DAEMON_RUNS', message, { cause, kind: 'usage' })
}

const neverAborted = new AbortController().signal

interface ServedParts extends ControlParts {
  readonly methods: MethodTable
}

class ControlConnection {
  readonly #stream: ByteStream
  readonly #parts: ServedParts
  readonly #writer: TurnWriter
  readonly #flows: FlowPages
  readonly #reader = new LineReader(controlLineBytesMax)
  readonly #stop = new AbortController()
  readonly #gone = Promise.withResolvers<void>()
  #calls = 0
  /** Calls that arrive together were all made before the home was read for the first of them. */
  #isHomeRead = false
  /** Takes the lines after the current call has been answered. */
  #next: RawLines | undefined
  #raw: RawLines | undefined
  #upgraded: UpgradedSocket | undefined
  /** Accepts no more calls. The stream ends after the last answer. */
  #isEnding = false

  constructor(stream: ByteStream, parts: ServedParts, onClosed: () => void) {
    this.#stream = stream
    this.#writer = new TurnWriter(stream)
    this.#parts = parts
    this.#flows = new FlowPages(parts.clock)
    stream.attach({
      data: (chunk) => {
        if (this.#upgraded) return this.#upgraded.received(chunk)
        this.#isHomeRead = false
        if (this.#isEnding || this.#reader.push(chunk, (line) => this.#take(line))) return
        this.#refuse(null, `a line can have at most ${controlLineBytesMax} bytes`)
        this.#end()
      },
      // A caller that does not read its answers can ask again only after it has read them.
      drain: () => (this.#upgraded ? this.#upgraded.drained() : stream.resume()),
      end: () => (this.#upgraded ? void this.#upgraded.push(null) : this.#end()),
      closed: () => {
        this.#upgraded?.destroy(hungUp())
        this.#isEnding = true
        this.#stop.abort(hungUp())
        this.#flows.closeAll(hungUp())
        this.#gone.resolve()
        onClosed()
      },
    })
  }

  close(): Promise<void> {
    this.#stop.abort(goingAway())
    this.#end()
    this.#parts.clock.setTimer(controlLingerMs, () => this.#stream.destroy())
    return this.#gone.promise
  }

  #take(line: Uint8Array): void {
    if (this.#isEnding) return
    if (this.#raw !== undefined) {
      this.#raw.take(line)
      return
    }
    const parsed = parseControlRequest(line, this.#parts.methods)
    if (!parsed.ok) {
      this.#refuse(parsed.fault.id, parsed.fault.problem)
      // Without an id, the two sides no longer agree on their position in the stream.
      if (parsed.fault.id === null) this.#end()
    } else if (this.#calls >= controlRequestsMax) {
      this.#refuse(
        parsed.value.id,
        `${controlRequestsMax} calls are in progress; wait until one has ended`,
      )
    } else {
      this.#calls += 1
      void this.#run(parsed.value)
    }
  }

  async #run({ id, method, params }: ControlRequest): Promise<void> {
    try {
      const takeOver = (lines: RawLines) => this.#handOver(lines)
      const takers: ((socket: UpgradedSocket) => void)[] = []
      const upgrade = takers.push.bind(takers)
      const { signal } = this.#stop
      const parts = {
        ...this.#parts,
        signal,
        connection: signal,
        flows: this.#flows,
        takeOver,
        upgrade,
      }
      if (!this.#isHomeRead) coreOf(parts.agent).homeWatch.refresh()
      this.#isHomeRead = true
      const result = refuseFlow(method, await parts.methods.get(method)?.call(params, parts))
      const isJson = Object.hasOwn(ownMethods, method) || flowMethods.has(method)
      this.#answer({ id, result: isJson ? result : toJsonForm(result) })
      this.#raw = this.#next
      takers[0]?.(this.#upgrade())
    } catch (error) {
      this.#answer({ id, error: faultOf(error) })
    }
    this.#calls -= 1
    if (this.#isEnding) this.#end()
  }

  #refuse(id: number | null, problem: string): void {
    this.#answer({ id, error: faultOf(callFault(problem)) })
  }

  #handOver(lines: RawLines) {
    this.#next = lines
    return { write: (line: string) => this.#write(utf8Encode(`${line}\n`)), end: () => this.#end() }
  }

  #upgrade(): UpgradedSocket {
    this.#writer.flush()
    this.#upgraded = new UpgradedSocket(this.#stream)
    return this.#isEnding ? this.#upgraded.destroy(hungUp()) : this.#upgraded
  }

  #answer(response: ControlResponse): void {
    this.#write(encodeControlLine(response))
  }

  #write(line: Uint8Array): void {
    if (!this.#writer.write(line)) this.#stream.pause()
  }

  #end(): void {
    this.#isEnding = true
    // A caller that was killed only seems to have stopped writing, and a flow may never answer.
    this.#flows.closeAll(this.#stop.signal.reason ?? hungUp())
    if (this.#calls > 0) return
    this.#writer.flush()
    this.#stream.end()
  }
}

function callFault(problem: string): NodeError {
  return new NodeError('NODE_CONTROL', problem, { kind: 'usage' })
}

function hungUp(): NodeError {
  return new NodeError('NODE_CONTROL', 'the caller closed the connection', { kind: 'recoverable' })
}

function goingAway(): NodeError {
  const message = 'the daemon is shutting down; call again after it has restarted'
  return new NodeError('NODE_CONTROL', message, { kind: 'recoverable' })
}

function faultOf(error: unknown): ControlFault {
  if (error instanceof MyelinError) {
    const { code, message, kind } = error
    return { code, message, kind, ...readReason(error) }
  }
  return { code: 'INTERNAL', message: describeError(error), kind: 'fatal' }
}
