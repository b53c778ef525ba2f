// The methods that a feature adds to the door, through which commands and programs in
// other languages use it.

import type { Duplex } from 'node:stream'
import type { MethodTypes } from '@myelin/command'
import type { AgentId } from '@myelin/identity'
import type { Schema } from '@myelin/wire'

/** Finds the agents that people mean. Each function throws an error that says what to type instead. */
export interface PeerLookup {
  /** An agent that may have a session, by its id, a name, or an address that ends in its id. */
  target(written: string): AgentId
  /**
   * The same, once discovery has had its time. With `mayBeAway`, a known peer need not answer. With
   * `mustBeSole`, it refuses a name that an absent agent has too.
   */
  find(
    written: string,
    options?: { readonly mayBeAway?: boolean; readonly mustBeSole?: boolean },
  ): Promise<AgentId>
  /** Like `target`, or this agent. */
  member(written: string): AgentId
  /** Any agent, trusted or not. Undefined if none has the name. */
  any(written: string): AgentId | undefined
  /** The name in the trust store, or the agent's own. Empty if neither is known. */
  nameOf(agent: AgentId): string
}

/**
 * The way for values that a feature only keeps or passes on. JavaScript cannot tell 1 from 1.0, so
 * these stay MessagePack between programs that can.
 */
export interface CallValues {
  /** The MessagePack of a parameter, such as `packed('items', 0, 'value')`. Undefined if it is missing. */
  packed(...path: readonly (string | number)[]): Uint8Array | undefined
  /** What stands for this MessagePack in a result. Throws `NODE_CONTROL` if it is malformed. */
  unpacked(bytes: Uint8Array): unknown
  /** True for a program at the door whose results have to fit a frame as JSON. */
  readonly isJsonOnly?: boolean
}

/** What every call has, whichever feature it is for. */
export interface CallBasics {
  readonly peers: PeerLookup
  /** Aborts when the caller closes this call or its connection ends, and when a flow has ended. */
  readonly signal: AbortSignal
  /** Aborts when the connection ends. It is the same for all of its calls; see `perConnection`. */
  readonly connection: AbortSignal
  readonly values: CallValues
  /** False for a program at the door that only shares the agent. */
  readonly isOwner: boolean
  /** Whether the user has set `request.timeoutMs`. Its default counts only time without progress. */
  readonly isTimeoutSet?: boolean
  /** The setting `request.timeoutMs`. */
  readonly timeoutMs: number
  /** Calls another control method of the agent, for the same caller. */
  callMethod(name: string, params: object): Promise<unknown>
  /** Runs work that ends at its time limit, by default `timeoutMs`, or when `signal` aborts. */
  within<Value>(
    limit: { readonly timeoutMs: number | undefined; readonly what: string },
    work: (signal: AbortSignal) => Promise<Value>,
  ): Promise<Value>
  /**
   * Hands a command's connection over to another protocol, behind the answer to this call. The caller has to wait
   * for that answer before it sends more. Undefined for any other call.
   */
  readonly upgrade?: ((take: (socket: Duplex) => void) => void) | undefined
}

/** The checks of each method's parameters. A call that fails them does not reach the feature. */
export type MethodSchemas<Methods extends MethodTypes<Methods>> = {
  readonly [Method in keyof Methods]: Schema<Methods[Method]['params']>
}

/**
 * A method streams if its `result` is an `AsyncIterable`. Write it as an async generator, which has
 * begun when it first waits. One that has to wait before it can refuse, or before it watches, is an
 * async function that returns the iterable.
 */
export type MethodCalls<Methods extends MethodTypes<Methods>, Call> = {
  readonly [Method in keyof Methods]: (
    params: Methods[Method]['params'],
    call: Call,
  ) => Promise<Methods[Method]['result']> | Methods[Method]['result']
}

export interface FeatureControl<Methods extends MethodTypes<Methods>, Call> {
  readonly schemas: MethodSchemas<Methods>
  readonly calls: MethodCalls<Methods, Call>
  /** The declarations of a built-in feature, from which `schemas` are derived. @internal */
  readonly methods?: Readonly<Record<string, DoorTerms>>
}

/** Who may call a method at the door, and how its result is shown there. */
export interface DoorTerms {
  /** Without it, the method is only for commands. */
  readonly caller?: DoorCaller | undefined
  /** Set if the result names peers, as `agent` and `name`. The door corrects names that could mislead. */
  readonly namesPeers?: boolean | undefined
  /** The parameter that the method reads only through `values.packed`, or as `name[]` a list of such. @internal */
  readonly passesOn?: string | undefined
}

/** Which programs at the door may call a method: all, those without narrowed rights, or the owner of the agent. */
export type DoorCaller = 'any' | 'whole' | 'owner'

/** State that each connection has for itself. It is made at its first use, and `end` gets it with the end of the connection. */
export function perConnection<State>(
  make: () => State,
  end: (state: State) => void = () => {},
): (call: Pick<CallBasics, 'connection'>) => State {
  const states = new WeakMap<AbortSignal, State>()
  return ({ connection }) => {
    connection.throwIfAborted()
    if (!states.has(connection)) {
      const state = make()
      states.set(connection, state)
      connection.addEventListener('abort', () => end(state))
    }
    return states.get(connection) as State
  }
}

/** For methods that all need their feature: opens it, and passes it to each of them as `running`. */
export function withOpen<
  Methods extends MethodTypes<Methods>,
  Running,
  Call extends { readonly slot: { open(): Promise<Running> } },
>(calls: MethodCalls<Methods, Call & { readonly running: Running }>): MethodCalls<Methods, Call> {
  type Run = (params: object, call: Call & { readonly running: Running }) => unknown
  const opening = Object.entries<Run>(calls as Record<string, Run>).map(([name, run]) => [
    name,
    async (params: object, call: Call) =>
      await run(params, { ...call, running: await call.slot.open() }),
  ])
  return Object.fromEntries(opening)
}
