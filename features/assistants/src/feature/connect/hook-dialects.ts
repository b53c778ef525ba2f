// What the hooks of coding agents read and print. Each client has its own JSON for a text that the
// model should see, and for going on instead of ending the turn.

import type { Ancestor } from '../client/ancestors.ts'
import { isCodexOneShot } from './codex-command.ts'

/** The moments at which a client calls a hook. At `wake`, a turn has ended, and the hook waits for letters. */
export const hookEvents = ['session-start', 'prompt', 'tool', 'stop', 'wake'] as const
export type HookEvent = (typeof hookEvents)[number]

/** What a client passes on the standard input, as far as it matters here. */
export interface HookInput {
  readonly hook_event_name?: unknown
  readonly session_id?: unknown
  readonly cwd?: unknown
  readonly tool_name?: unknown
  readonly prompt?: unknown
  /** Set in a subagent, which has no letters of its own. */
  readonly agent_id?: unknown
}

export interface HookAnswer {
  readonly code: number
  readonly stdout?: string
  readonly stderr?: string
  /** A command of the client that delivers the text. */
  readonly run?: readonly [program: string, ...words: string[]]
}

export interface HookDialect {
  /** Says something to the model without ending its turn. */
  add(text: string, event: HookEvent, input: HookInput): object
  /** Makes the model go on with a text when it wanted to stop. */
  goOn(text: string): object
  /** The events at which the client may drop what the hook prints, so a later hook says it again. */
  readonly unheard?: readonly HookEvent[]
  readonly wake?: {
    /** Begins a turn with a text while the session is idle. */
    answer(text: string, input: HookInput): HookAnswer
    /** What the hook does after a turn. Some sessions end with it, and must not be kept open. */
    patience(session: SessionFacts): 'wait' | 'look' | 'end'
  }
}

export interface SessionFacts {
  readonly environment: Readonly<Record<string, string | undefined>>
  /** The processes above the hook, nearest first. */
  readonly above: readonly Ancestor[]
}

const eventNames: Readonly<Record<HookEvent, string>> = {
  'session-start': 'SessionStart',
  prompt: 'UserPromptSubmit',
  tool: 'PostToolUse',
  stop: 'Stop',
  wake: 'Stop',
}

const addsAsClaude: HookDialect['add'] = (text, event, { hook_event_name: given }) => ({
  hookSpecificOutput: {
    hookEventName: typeof given === 'string' ? given : eventNames[event],
    additionalContext: text,
  },
})
const blocks = (reason: string) => ({ decision: 'block', reason })

/** Claude Code waits for its hooks before it ends, also when it was called for a single answer. */
const wakesClaude: HookDialect['wake'] = {
  answer: (stderr) => ({ code: 2, stderr }),
  patience: ({ environment }) => {
    const { CLAUDE_CODE_SESSION_ATTENDED: attended, CLAUDE_CODE_ENTRYPOINT: entry } = environment
    const isAttended = attended === undefined ? entry === 'cli' : attended === '1'
    return isAttended ? 'wait' : 'look'
  },
}

/**
 * A session of Codex takes messages from other programs through a queue. `codex exec` ends without
 * reading it, and has the hook `stop` for the letters that are there.
 */
const wakesCodex: HookDialect['wake'] = {
  answer: (text, { session_id: thread }) => {
    if (typeof thread !== 'string') return { code: 0 }
    return { code: 0, run: ['codex', 'queue', '--thread', thread, '--message', text] }
  },
  patience: ({ above }) => (isCodexOneShot(above) ? 'end' : 'wait'),
}

/** The plugin of OpenCode passes the text on. */
const wakesOpencode: HookDialect['wake'] = {
  answer: (stdout) => ({ code: 0, stdout }),
  patience: () => 'wait',
}

export const hookDialects = {
  claude: { add: addsAsClaude, goOn: blocks, wake: wakesClaude },
  codex: { add: addsAsClaude, goOn: blocks, wake: wakesCodex },
  copilot: { add: (text) => ({ additionalContext: text }), goOn: blocks, unheard: ['prompt'] },
  opencode: {
    add: () => ({}),
    goOn: () => ({}),
    unheard: ['session-start', 'prompt', 'tool', 'stop'],
    wake: wakesOpencode,
  },
  cursor: {
    add: (text) => ({ additional_context: text }),
    goOn: (text) => ({ followup_message: text }),
    unheard: ['prompt'],
  },
  gemini: { add: addsAsClaude, goOn: (reason) => ({ decision: 'deny', reason }) },
} as const satisfies Readonly<Record<string, HookDialect>>

export type HookClient = keyof typeof hookDialects
export const hookClients = Object.keys(hookDialects) as readonly HookClient[]
