// What "myelin connect" knows about a coding agent. Each client has a file in clients/.

/** When a letter reaches the model: at any time, when it works or ends a turn, or when it looks. */
export type Reach = 'wakes' | 'turn-end' | 'asked'

export const reachTexts: Readonly<Record<Reach, string>> = {
  wakes: 'messages wake it',
  'turn-end': 'messages arrive while it works and at the end of a turn',
  asked: 'messages arrive only when it looks for them',
}

/** Variables that decide which agent is the one of this machine. */
export const agentVariables: readonly string[] = ['MYELIN_HOME', 'XDG_DATA_HOME']

/** Variables that move the files of a client. */
export const placeVariables = [
  'CLAUDE_CONFIG_DIR',
  'CODEX_HOME',
  'COPILOT_HOME',
  'GEMINI_CLI_HOME',
  'XDG_CONFIG_HOME',
] as const

/** Where a user keeps the configuration of programs. */
export interface UserPlace {
  readonly home: string
  readonly environment: { readonly [Name in (typeof placeVariables)[number]]?: string }
}

/** How a client starts the `myelin` command. */
export interface MyelinCommand {
  readonly program: string
  readonly words: readonly string[]
  /** Variables that decide which agent is meant, for clients that pass on only a few. */
  readonly environment: Readonly<Record<string, string>>
}

/** What a file holds of Myelin. */
export interface Traces {
  /** It has an entry that "myelin connect" wrote, in this or an earlier version. */
  readonly isConnected: boolean
  /** How the entry of the MCP server starts Myelin. */
  readonly server?: MyelinCommand | undefined
}

/**
 * A change to one file of a client. Its functions leave everything else in the file as it is, and throw
 * `CLI_INPUT` if they cannot.
 */
export interface FileEdit {
  readonly path: string
  /** Where in the file, such as `hooks.Stop`. */
  readonly places: readonly string[]
  inspect(text: string): Traces
  /** Only the client's first connection grants permissions. By default, this file alone tells. */
  add(text: string, isFirst?: boolean): string
  /** `before` is the file without Myelin, as far as it is known. */
  remove(text: string, before: string): string
}

export interface CodingClient {
  /** As on the command line. */
  readonly name: string
  readonly title: string
  /** Its command. */
  readonly program: string
  /** The folder that it creates when it is first used. */
  folder(place: UserPlace): string
  edits(place: UserPlace, myelin: MyelinCommand): readonly FileEdit[]
  /** Other files that may have got entries at another time. */
  formerEdits?(place: UserPlace, myelin: MyelinCommand): readonly FileEdit[]
  readonly reach: Reach
  /** What the user has to do in the client. */
  readonly next?: string
}
