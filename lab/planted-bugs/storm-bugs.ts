// Losses that the checks of the storm must find (see list.ts). They are planted together, since a storm takes minutes.

import { packagePath } from '../../scripts/layers/workspaces.ts'

/** A condition that holds once, at the agent that is never restarted. */
const once = (name: string): string =>
  `process.argv.at(-1) === 'agent-1' && (globalThis.${name} = (globalThis.${name} ?? 0) + 1) === 3`

const begin = (file: string, find: string, line: string) => ({
  file: packagePath(file),
  find,
  replace: `${find}\n${line}`,
})

export const plantedStormBugs = [
  {
    name: 'storm-losses',
    what: 'one mail, one group message, one vault entry and one job are confirmed and dropped',
    edits: [
      begin(
        'mailbox/src/mail-database.ts',
        'accept(from: AgentId, mail: Mail): number {',
        `if (mail.type === 'data' && mail.payload.length < 5 && ${once('mails')}) mail = { ...mail, type: 'lost' }`,
      ),
      begin(
        'groups/src/messages/inbox.ts',
        'add(message: GroupMessage, changes: Changes): GroupMessage | undefined {',
        `if (${once('notes')}) return`,
      ),
      begin(
        'vault/src/vault.ts',
        'async set(key: string, value: unknown): Promise<void> {',
        `if (${once('entries')}) return`,
      ),
      begin(
        'jobs/src/keeper/local-backend.ts',
        'async submit(order: JobOrder): Promise<void> {',
        `if (${once('jobs')}) return`,
      ),
    ],
    by: {
      storm: [
        'to agent-1: 1 were stored and are lost',
        'agent-1 lacks 1 of the kind note',
        'agent-1 lacks 1 of the kind entry',
        'agent-1 lacks 1 of the kind job',
      ],
    },
  },
] as const
