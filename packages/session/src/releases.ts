// Which release of Myelin each peer says it runs, and which run of its agent it is
// (spec/session-protocol.md §3.8). No right may depend on either.

import { RecentMap, utf8Decode } from '@myelin/base'
import type { AgentId } from '@myelin/identity'
import { darkTransportName, onionTransportName } from '@myelin/transport/hidden-address'
import { frameKinds } from '@myelin/wire'
import { releasesRemembered } from './limits.ts'

/** Semantic Versioning, kept short, so that a peer cannot put a message of its own on a screen. */
const releasePattern = /^\d{1,4}\.\d{1,4}\.\d{1,6}(?:[-+][0-9A-Za-z.+-]{1,16})?$/

/** The releases before 0.4.0. */
const outdatedPattern = /^0\.[0-3]\./
/** The length of a settings frame, and that of a release frame without its text. */
const settingsBytes = 17
const releaseHeaderBytes = 4

const runPattern = /^run ([0-9a-f]{16})( temporary)?$/
const soleText = 'sole'

/** One start of an agent. */
export interface Run {
  /** The run is sent only under this key, because it would link any other key to it. */
  readonly agent: AgentId
  /** 16 random hexadecimal digits. */
  readonly id: string
  /** Whether the key ends with the run. */
  readonly isTemporary: boolean
  /** Whether no other agent with this flag may use the key meanwhile. Commands run beside the agent of their home. */
  readonly isSole: boolean
}

/** On these paths, a release would help to tell who is at the other end. */
export function mayTellRelease(transport: string): boolean {
  return transport !== onionTransportName && transport !== darkTransportName
}

/**
 * Returns the release that a peer's first record names, if that is too old for a session. Those
 * releases send it right after their settings, so they are refused before the session opens.
 */
export function outdatedRelease(firstRecord: Uint8Array): string | undefined {
  const [kind, , , length = 0] = firstRecord.subarray(settingsBytes)
  if (firstRecord[0] !== frameKinds.settings || kind !== frameKinds.release) return undefined
  const start = settingsBytes + releaseHeaderBytes
  const text = utf8Decode(firstRecord.subarray(start, start + length)) ?? ''
  return releasePattern.test(text) && outdatedPattern.test(text) ? text : undefined
}

export class Releases {
  /** What this agent tells, such as `0.5.0`. */
  readonly own: string
  readonly #told = new RecentMap<AgentId, string>(releasesRemembered)
  readonly #temporary = new RecentMap<AgentId, true>(releasesRemembered)
  readonly #sole = new WeakSet<object>()
  readonly #runs = new WeakMap<object, string>()
  /** Called when a peer has named its sole run in a session. */
  onRun: ((session: object, agent: AgentId) => void) | undefined
  /** Undefined if several threads or processes are meant to share the agent's key. */
  run: Run | undefined

  constructor(own: string, run?: Run) {
    this.own = own
    this.run = run
  }

  /** The texts of the release frames. */
  textsAs(agent: AgentId): string[] {
    const { run, own } = this
    if (run?.agent !== agent) return [own]
    const named = `run ${run.id}${run.isTemporary ? ' temporary' : ''}`
    return run.isSole ? [soleText, named, own] : [named, own]
  }

  /** The sole run that the peer has named in a session, if it has. */
  runOf(session: object): string | undefined {
    return this.#runs.get(session)
  }

  /** Whether the peer has said that its key ends with its run. */
  isTemporary(agent: AgentId): boolean {
    return this.#temporary.peek(agent) === true
  }

  /** Takes the text of a release frame. */
  receive(session: { readonly peer: { readonly agent: AgentId } }, text: string): void {
    const { agent } = session.peer
    const [, run, temporary] = runPattern.exec(text) ?? []
    if (temporary !== undefined) this.#temporary.set(agent, true)
    if (text === soleText) this.#sole.add(session)
    else if (run === undefined) this.note(agent, text)
    else if (this.#sole.has(session) && !this.#runs.has(session)) {
      this.#runs.set(session, run)
      this.onRun?.(session, agent)
    }
  }

  /** What the peer said in its latest session; undefined if that was nothing, or no version. */
  of(agent: AgentId): string | undefined {
    return this.#told.peek(agent)
  }

  note(agent: AgentId, text: string | undefined): void {
    this.#told.delete(agent)
    if (text !== undefined && releasePattern.test(text))
      this.#told.set(agent, text === this.own ? this.own : text)
  }
}
