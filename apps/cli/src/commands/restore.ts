// myelin restore: restores an agent or an authority from a backup.

import { existsSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { shellWord } from '@myelin/base'
import { agentOptions, defineCommand, printableReason, usageError } from '@myelin/command'
import type { RestoredFolder } from '@myelin/node'
import { loadAgentSettings, passphraseOf } from '../agent/agent-home.ts'
import { meshStart } from '../agent/machine-agent.ts'
import { hostAdvice, refuseUsedHost } from '../agent/restored-host.ts'
import { authorityHomeByDefault } from '../authority/authority-home.ts'

const notes = {
  agent: [
    'Mail that arrived after the backup is gone, and its senders will not send it again.',
    'Mail that was waiting to leave may have arrived already; check "myelin dead-letters".',
    'The agent is in no group until a member invites it again.',
    'If it had an audit log, that starts again, and the old one is in audit-until-backup.',
  ],
  authority: [
    'Certificates that were issued after the backup are unknown to the authority.',
    'It does not renew them, so enrol their agents with new tokens. If members share its keys, run "myelin ca recover" instead.',
  ],
} as const
const topicsNote =
  'Publications that it retained after the backup are gone, so their readers get a gap, and cursors continue far higher. Its own readers get again what they have read since.'

export const restore = defineCommand({
  name: 'restore',
  summary: 'Restore an agent, or an authority, from a backup.',
  details: [
    'First make sure that the original never runs again, because two copies would shut each other out.',
    'Numbers that the original may have used after the backup are skipped, and its open join tokens are cancelled. Files of settings are put back beside the home, and nothing is overwritten. An encrypted backup needs MYELIN_PASSPHRASE.',
    'A backup lacks later revocations. Without --after, an agent has no sessions and starts no jobs, and an authority serves nothing, until you have followed the printed steps and run "myelin restore --done".',
  ],
  options: {
    to: {
      kind: 'text',
      value: 'DIR',
      describes: `Folder to create (default .myelin, or ${authorityHomeByDefault} for an authority).`,
    },
    after: {
      kind: 'text',
      value: 'DIR',
      describes: 'The original folder. What it has revoked or required since the backup stays so.',
    },
    'whole-cluster': {
      kind: 'flag',
      describes: "All members of the agent's cluster are restored, so it need not catch up.",
    },
    done: { kind: 'flag', describes: 'Confirm that you have done what a restore has asked for.' },
    home: { ...agentOptions.home, describes: 'With --done: the restored folder.' },
  },
  operands: { backup: { describes: 'The folder that "myelin backup" created.', optional: true } },
  examples: [
    'myelin restore /backups/alice',
    'myelin restore /backups/alice --after /mnt/old/.myelin',
    'myelin restore --done',
    'myelin restore /backups/ca --to .myelin-ca',
  ],
  run: async ({ operands: { backup: from }, options, environment, output }) => {
    const { confirmRestore, readBackup, restoreFolder } = await import('@myelin/node')
    if (options.done) {
      if (from !== undefined) throw usageError('--done takes no backup; restore first')
      const named = { home: options.home ?? options.to, config: [], set: [] }
      const home =
        named.home !== undefined && existsSync(join(named.home, 'register.sqlite'))
          ? resolve(named.home)
          : (await loadAgentSettings({ options: named, environment })).home
      const confirmed = await confirmRestore(home)
      output.result({ folder: home, confirmed }, () => [
        ...confirmed.map((step) => `done: ${printableReason(step)}`),
        confirmed.length === 0
          ? `nothing is left to do in ${home}`
          : `${home} holds nothing back any more; take the steps that need a peer now`,
      ])
      return 0
    }
    if (from === undefined) throw usageError('BACKUP is missing; name the folder of a backup')
    if (options.home !== undefined) throw usageError('name the folder to create with --to')
    const { kind } = await readBackup(from)
    const folder = options.to ?? (kind === 'agent' ? '.myelin' : authorityHomeByDefault)
    refuseUsedHost(resolve(folder))
    const [passphrase, { after }] = [passphraseOf(environment), options]
    const isWholeCluster = options['whole-cluster']
    const restored = await restoreFolder({
      from,
      folder,
      passphrase,
      after,
      isWholeCluster,
    })
    const { todo, trustTodo, putBack, withdrawn } = restored
    const [made, files] = [
      new Date(restored.madeMs).toISOString(),
      Object.keys(restored.files).length,
    ]
    const steps = [...trustTodo, ...todo]
    const confirming = `myelin restore --done --home ${shellWord(resolve(folder))}`
    const when =
      kind === 'agent' && after === undefined
        ? 'Steps that need a peer, such as an invitation, come last. When the others are done'
        : 'When that is done'
    const start = startInMesh(resolve(folder), restored)
    const advice = hostAdvice(resolve(folder), restored)
    output.result({ folder, kind, made, files, todo, trustTodo, putBack, withdrawn, start }, () => [
      `restored the ${kind} of ${made} to ${folder}`,
      ...putBack.map((path) => `the settings in ${printableReason(path)} are in place`),
      ...(after === undefined ? [] : [`rights that ${after} has taken since: ${withdrawn}`]),
      ...notes[kind],
      ...(Object.keys(restored.files).some((name) => name.startsWith('topics/'))
        ? [topicsNote]
        : []),
      ...steps.map((step) => printableReason(step)),
      ...(steps.length > 0 ? [`${when}, run: ${confirming}`] : []),
      ...(start === undefined ? [] : [`It is an agent of your mesh; start it with: ${start}`]),
      ...advice,
    ])
    if (passphrase !== undefined && restored.encryption === undefined)
      output.note('this backup is not encrypted, so MYELIN_PASSPHRASE does not prove it unchanged')
    return 0
  },
})

/** Undefined unless the agent ran with `--mesh`. Without `--home`, that could make a new agent of its name. */
function startInMesh(home: string, { settings = [] }: RestoredFolder): string | undefined {
  const file = join(home, 'agent-name')
  if (existsSync(file)) return meshStart(home, readFileSync(file, 'utf8').trimEnd())
  const hasOnlyMeshKey = settings.length > 0 && settings.every(({ isOwnMeshKey }) => isOwnMeshKey)
  return hasOnlyMeshKey ? meshStart(home, undefined) : undefined
}
