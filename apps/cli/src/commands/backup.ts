// myelin backup: saves an agent or an authority while it runs, so that it can be restored.

import { agentOptions, defineCommand } from '@myelin/command'
import { type AgentRequest, loadAgentSettings, passphraseOf } from '../agent/agent-home.ts'

export const backup = defineCommand({
  name: 'backup',
  summary: 'Back up an agent, or an authority, to a folder while it runs.',
  details: [
    'Saves the home and the settings: configuration files, policy and mesh key. If MYELIN_PASSPHRASE is set, it encrypts the backup, and a home with a passphrase needs it. Otherwise the backup holds the keys as they are, so keep the folder safe.',
    'Groups are not saved, because their message keys must not be used twice. After a restore, let a member invite the agent again.',
  ],
  options: {
    ca: {
      kind: 'text',
      value: 'DIR',
      describes: 'Back up the authority in this folder instead of an agent.',
    },
    unencrypted: {
      kind: 'flag',
      describes: 'Do not use MYELIN_PASSPHRASE. Only the keys stay encrypted, if they are.',
    },
    ...agentOptions,
  },
  operands: { folder: { describes: 'The folder to create. It must not exist yet.' } },
  examples: ['myelin backup /backups/alice', 'myelin backup /backups/ca --ca .myelin-ca'],
  run: async ({ operands, options, environment, output }) => {
    const { saveFolder } = await import('@myelin/node')
    const { missing, ...source } =
      options.ca === undefined
        ? await agentSource({ options, environment })
        : { folder: options.ca, missing: [] }
    const { unencrypted } = options
    const passphrase = unencrypted ? undefined : passphraseOf(environment)
    const saved = await saveFolder({ ...source, passphrase, unencrypted, target: operands.folder })
    const { kind, files, left, settings, isEncrypted } = saved
    for (const { setting, path } of missing)
      output.note(`warning: ${setting} names ${path}, which does not exist`)
    output.result({ folder: operands.folder, kind, files, left, settings, isEncrypted }, () => [
      `saved ${files} files of the ${kind} in ${source.folder} to ${operands.folder}`,
      ...(isEncrypted ? ['encrypted with MYELIN_PASSPHRASE, which a restore needs'] : []),
      ...settings.map((path) => `with the settings in ${path}`),
      ...left.map((name) => `not saved, because it must not be used twice: ${name}`),
    ])
    return 0
  },
})

/** The home, and the files outside of it that the settings of this call or of the last "myelin up" name. */
async function agentSource(request: AgentRequest) {
  const { filesInUse, missingFiles } = await import('@myelin/node')
  const { configuration, home, files: read } = await loadAgentSettings(request)
  const files = read.map(({ name }) => name)
  const missing = missingFiles(configuration)
  return { folder: home, missing, ...(await filesInUse(home, { configuration, files })) }
}
