// What the program that runs a command does for it: it finds the agent that the command line means.

/** What a command line has given for `agentOptions`. */
export interface AgentChoice {
  readonly home: string | undefined
  readonly config: readonly string[]
  readonly set: readonly string[]
  /** If so, a user who has a mesh key but no agent gets one. */
  readonly callsPeer?: boolean
}

/** The parameters and the result of each method of an agent. */
export type MethodTypes<Methods> = {
  readonly [Method in keyof Methods]: { readonly params: object; readonly result: unknown }
}

/** The values of a method that streams, or else its result. */
export type ItemOf<Result> = Result extends AsyncIterable<infer Item> ? Item : Result

export interface AgentCalls<Methods extends MethodTypes<Methods>> extends AsyncDisposable {
  /** False if the home was opened for this command alone. */
  readonly isDaemon: boolean
  /** Calls a method. An invalid parameter becomes a `CLI_USAGE` error, because it came from the command line. */
  call<Method extends keyof Methods & string>(
    method: Method,
    params: Methods[Method]['params'],
    signal?: AbortSignal,
  ): Promise<Methods[Method]['result']>
  /** Resolves when a method that streams has begun. Leaving the loop ends it, and so does `signal`, with its reason. */
  follow<Method extends keyof Methods & string>(
    method: Method,
    params: Methods[Method]['params'],
    signal?: AbortSignal,
  ): Promise<AsyncIterableIterator<ItemOf<Methods[Method]['result']>>>
  /** The known names by agent id. Names in the trust store come first. */
  names(): Promise<ReadonlyMap<string, string>>
}

/** All methods throw `CLI_HOME` if there is no agent, and `CLI_CONFIGURATION` if the configuration has errors. */
export interface CommandHost {
  /** Connects to the daemon of the home, or opens the home itself. */
  openAgent<Methods extends MethodTypes<Methods>>(choice: AgentChoice): Promise<AgentCalls<Methods>>
  /** Connects to the daemon of the home. Throws `NODE_DAEMON_ABSENT` if none is running. */
  openDaemon<Methods extends MethodTypes<Methods>>(
    choice: AgentChoice,
  ): Promise<AgentCalls<Methods>>
  /** A setting that `--set`, `--config` or a variable gives to this call. A running daemon knows nothing of it. */
  givenSetting(choice: AgentChoice, name: string): Promise<unknown>
}
