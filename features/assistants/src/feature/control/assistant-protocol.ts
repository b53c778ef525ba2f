// The control protocol for assistants. A program joins once, and its assistant stays until the
// connection ends. The calls themselves are those of `Assistant` and `MachineOwner`.

import type { AgentId } from '@myelin/identity'
import { type Check, checks, type Schema } from '@myelin/wire'
import type { LetterLine } from '../../assistant.ts'
import type { Lease } from '../../leases.ts'
import { pathBytesMax } from '../../limits.ts'

export interface AssistantMethods {
  'assistant-join': {
    params: {
      /** Without a name, the assistant is called after its program and project. */
      readonly name?: string
      readonly client: string
      /** The absolute path of the folder in which it works. */
      readonly folder?: string
      /** A name for its project, instead of the repository around the folder. */
      readonly project?: string
      /** The process that joins. If it joins again, it gets the same name. */
      readonly session?: number
      /** The process of the client, by which its hooks find this assistant. */
      readonly process?: number
      /** A guest is forgotten when it leaves. */
      readonly isGuest?: boolean
    }
    /** `desk` names the assistant in later calls. */
    result: { readonly desk: string; readonly id: AgentId; readonly address: string }
  }
  /** Joins, and then speaks MCP on this connection: one JSON-RPC message per line. */
  'assistant-mcp': {
    params: AssistantMethods['assistant-join']['params'] & {
      /** The version of the program, which the server shows as its own. */
      readonly version: string
      /** The client takes events of this server into its session, so letters wake it. */
      readonly hasChannel?: boolean
    }
    result: { readonly id: AgentId; readonly address: string }
  }
  /** Without `desk`, the call is one of the owner. */
  'assistant-call': {
    params: {
      readonly desk?: string
      readonly call: string
      readonly given: Readonly<Record<string, unknown>>
    }
    result: { readonly value: unknown }
  }
  /** The leases of others on some paths. A commit hook asks this. */
  'assistant-leases': {
    params: {
      /** The ancestors of the caller, by which the assistant that commits is found. */
      readonly processes?: readonly number[]
      /** As for `assistant-join`. */
      readonly folder?: string
      readonly project?: string
      /** Paths or patterns, spelled as for a lease. */
      readonly paths: string[]
      /** Files from the top of the project, whose names are taken as they are. */
      readonly files?: string[]
    }
    /** `note` names the machines whose leases could not be looked at. */
    result: { readonly leases: readonly Lease[]; readonly note?: string }
  }
  /** What a hook of a client tells and asks. It gets letters that have not been announced before. */
  'assistant-news': {
    params: {
      /** The ancestors of the hook, nearest first, if the system tells them. */
      readonly processes?: readonly number[]
      readonly client: string
      readonly project?: string
      /** A person has given the assistant an order. */
      readonly isPrompted?: boolean
      /** Waits this long for letters, instead of an earlier hook of the session that still waits. */
      readonly waitMs?: number
      /** The process of a hook that will call `assistant-announced`. If it ends before, the letters are announced again. */
      readonly hook?: number
    }
    result: {
      /** Undefined if the session has no assistant. */
      readonly address?: string
      readonly letters: readonly LetterLine[]
      readonly unread: number
      /** Set if a later hook of the session waits instead. */
      readonly isReplaced?: true
    }
  }
  /** A hook tells whether its client has taken the notice of the letters that it got. */
  'assistant-announced': {
    params: { readonly hook: number; readonly isDelivered: boolean }
    result: Record<string, never>
  }
}

const { count, flag, listOf, optional, text } = checks
const ancestorsMax = 32
/** Paths of one commit. */
const pathsMax = 10_000
const given: Check<Record<string, unknown>> = {
  expects: 'an object',
  isOptional: false,
  accepts: (value): value is Record<string, unknown> =>
    typeof value === 'object' && value !== null && !Array.isArray(value),
}

const newcomer = {
  name: optional(text(64)),
  client: text(64),
  project: optional(text(200)),
  folder: optional(text(pathBytesMax)),
  session: optional(count),
  process: optional(count),
  isGuest: optional(flag),
}

export const assistantSchemas: {
  readonly [Method in keyof AssistantMethods]: Schema<AssistantMethods[Method]['params']>
} = {
  'assistant-join': newcomer,
  'assistant-mcp': { ...newcomer, version: text(64), hasChannel: optional(flag) },
  'assistant-call': { desk: optional(text(64)), call: text(64), given },
  'assistant-leases': {
    processes: optional(listOf(count, ancestorsMax)),
    folder: optional(text(pathBytesMax)),
    project: optional(text(200)),
    paths: listOf(text(pathBytesMax), pathsMax),
    files: optional(listOf(text(pathBytesMax), pathsMax)),
  },
  'assistant-news': {
    processes: optional(listOf(count, ancestorsMax)),
    client: text(64),
    project: optional(text(200)),
    isPrompted: optional(flag),
    waitMs: optional(count),
    hook: optional(count),
  },
  'assistant-announced': { hook: count, isDelivered: flag },
}
