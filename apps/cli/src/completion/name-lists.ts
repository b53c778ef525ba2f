// The names that a script of a shell asks the agent for, by the word after `myelin completion`.

import { builtInFeatures } from '@myelin/agent/features'
import type { AgentControl } from '../agent/command-calls.ts'

interface NameList {
  readonly placeholders: readonly string[]
  names(control: AgentControl): Promise<Iterable<string>>
}

const peers: NameList = {
  placeholders: ['TO', 'AGENT', 'PEER'],
  names: async (control) => (await control.names()).values(),
}

export const nameLists: ReadonlyMap<string, NameList> = new Map([
  ['peers', peers],
  ...builtInFeatures
    .flatMap(({ completions = {} }) => Object.entries(completions))
    .map(([word, { placeholder, names }]): [string, NameList] => [
      word,
      // The agent checks each call against the methods that its features declare.
      { placeholders: [placeholder], names: (control) => names(control as never) },
    ]),
])
