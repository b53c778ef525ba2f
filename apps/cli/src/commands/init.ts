// myelin init: creates an agent, with its keys in a home and its configuration in this folder.

import { existsSync } from 'node:fs'
import { chmod, mkdir, unlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { shellWord } from '@myelin/base'
import {
  alignColumns,
  CliError,
  configurationOptions,
  defineCommand,
  homeByDefault,
  usageError,
} from '@myelin/command'
import { fileByDefault } from '@myelin/config/plain-home'
import type { Configuration } from '@myelin/node'
import { isAgentHome, loadConfiguration } from '@myelin/node'
import { passphraseOf } from '../agent/agent-home.ts'
import { agentConfigurationText } from '../configuration/agent-configuration.ts'
import { commandHttpRules } from '../configuration/command-http.ts'
import { configurationError, keySettings, readFiles } from '../configuration/configuration.ts'
import { findUnusableAddresses } from '../configuration/unusable-addresses.ts'
import { keyReaders } from '../keys/key-readers.ts'

export const init = defineCommand({
  name: 'init',
  summary: 'Create an agent: its keys and its configuration.',
  details: [
    'Existing files are not overwritten. If MYELIN_PASSPHRASE is set, it encrypts the keys, and every later command needs it.',
    'To keep the identity key in an HSM, a TPM, HashiCorp Vault or OpenBao instead of a file, name its provider and the settings that it needs, as in the last example.',
  ],
  options: {
    name: { kind: 'text', value: 'NAME', describes: 'Name of the agent, as others see it.' },
    listen: {
      kind: 'text',
      value: 'ADDR',
      repeats: true,
      describes: 'Address to listen on, such as /ip4/0.0.0.0/tcp/4001.',
    },
    peer: {
      kind: 'text',
      value: 'ADDR',
      repeats: true,
      describes: 'Peer to trust and connect to. The address ends in /p2p/<agent id>.',
    },
    home: {
      kind: 'text',
      value: 'DIR',
      describes: `Folder for keys and state (default MYELIN_HOME, or else ${homeByDefault}).`,
    },
    config: {
      kind: 'text',
      short: 'c',
      value: 'FILE',
      describes: `Configuration file to create (default ${fileByDefault}).`,
    },
    fips: {
      kind: 'flag',
      describes: 'Create an agent in FIPS mode, which needs the FIPS provider of OpenSSL.',
    },
    set: {
      ...configurationOptions.set,
      describes: 'A setting of the group "keys", such as keys.provider=pkcs11.',
    },
  },
  operands: { name: { describes: 'The same as --name.', optional: true } },
  examples: [
    'myelin init alice',
    'myelin init --name alice --listen /ip4/127.0.0.1/tcp/4001',
    'myelin init --home ~/.myelin --config agent.toml',
    'myelin init --set keys.provider=pkcs11 --set keys.modulePath=/usr/lib/softhsm/libsofthsm2.so',
  ],
  run: async ({ operands, options, output, environment }) => {
    const { config = fileByDefault } = options
    if (!config.endsWith('.toml'))
      throw usageError(
        `--config ${config} does not end in .toml; name a file that does, such as ${fileByDefault}`,
      )
    if (operands.name !== undefined && options.name !== undefined)
      throw usageError('the name is given twice; leave out --name')
    const written = {
      name: operands.name ?? options.name,
      home: options.home ?? (environment.MYELIN_HOME || homeByDefault),
      listen: options.listen,
      peers: options.peer,
    }
    const isFips = options.fips === true
    const keys = keySettings(options.set)
    const { keys: place, ...settings } = await checkSettings(written, {
      ...keys,
      'crypto.isFips': String(isFips),
    })
    const { name, home = homeByDefault, listen } = settings
    await requireNew(home, config)
    const { checkFipsMode, openHome } = await import('@myelin/node')
    checkFipsMode(isFips)
    const { systemRandom } = await import('@myelin/base/system')
    const passphrase = passphraseOf(environment)
    await writeNew(config, await agentConfigurationText({ ...settings, home, keys, isFips }))
    const opened = await makeHome()
    const document = {
      agent: opened.keys.agent,
      name,
      home,
      configuration: config,
      isSealed: passphrase !== undefined,
    }
    output.result(document, () => [
      ...alignColumns([
        ['agent', document.agent],
        ['name', document.name],
        ['keys', `${home} (${sealing[passphrase === undefined ? 'open' : 'sealed']})`],
        ...(place.provider === 'file'
          ? []
          : [['identity', `key "${place.label}" of the provider ${place.provider}`]]),
        ['settings', config],
      ]),
      '',
      ...(listen.length > 0
        ? []
        : [
            `It does not listen for connections. To let others connect to it, set listen in ${config}.`,
          ]),
      `Start it with: myelin up${config === fileByDefault ? '' : ` --config ${shellWord(config)}`}`,
    ])
    return 0

    async function makeHome() {
      try {
        const http =
          keys['keys.provider'] === 'vault' ? await commandHttpRules({ environment }) : undefined
        const made = await openHome({ path: home, passphrase, random: systemRandom, place, http })
        await made.close()
        await keepOutOfGit(home)
        const { HomeRequirements } = await import('@myelin/agent/requirements')
        await (await HomeRequirements.read(home)).adopt({ name: config })
        return made
      } catch (error) {
        await unlink(config).catch(() => {})
        throw error
      }
    }
  },
})

const sealing = {
  open: `not encrypted, ${keyReaders}; set MYELIN_PASSPHRASE to encrypt them`,
  sealed: 'encrypted with MYELIN_PASSPHRASE, which every command needs',
} as const

interface InitSettings {
  readonly name: string | undefined
  readonly home: string
  readonly listen: readonly string[]
  readonly peers: readonly string[]
}

/** Checks the settings as every later command does, and the addresses as the transports do. */
async function checkSettings(
  { name, home, listen, peers }: InitSettings,
  keys: Readonly<Record<string, string>>,
): Promise<Pick<Configuration, 'name' | 'home' | 'listen' | 'peers' | 'keys'>> {
  const loaded = loadConfiguration({ flags: { name, home, listen, peers, ...keys } })
  const faults = loaded.ok ? await findUnusableAddresses(loaded) : loaded.faults
  if (loaded.ok && faults.length === 0) return loaded.value
  const [fault] = faults
  throw usageError(`${fault?.path}: ${fault?.problem}; expected ${fault?.expected}`)
}

async function requireNew(home: string, config: string): Promise<void> {
  if (isAgentHome(home)) {
    const up = `myelin up${home === homeByDefault ? '' : ` --home ${shellWord(home)}`}`
    const mend = `start it with "${up}", or name another folder with --home`
    throw new CliError('CLI_HOME', `there is an agent in ${home} already; ${mend}`)
  }
  if (!existsSync(config)) return
  const { faults } = await readFiles([config])
  if (faults.length > 0) throw await configurationError(faults)
  const mend = 'move it away, or name another file with --config'
  throw new CliError('CLI_INPUT', `${config} exists and is not overwritten; ${mend}`)
}

async function writeNew(path: string, text: string): Promise<void> {
  try {
    await writeFile(path, text, { flag: 'wx' })
  } catch (cause) {
    const reason = cause instanceof Error ? cause.message : String(cause)
    throw new CliError('CLI_INPUT', `cannot write ${path} (${reason}); check the folder`, { cause })
  }
}

/** Keeps keys out of a repository that happens to contain this folder. */
async function keepOutOfGit(home: string): Promise<void> {
  await mkdir(home, { recursive: true, mode: 0o700 })
  await chmod(home, 0o700)
  await writeFile(join(home, '.gitignore'), '*\n', { flag: 'wx' }).catch(() => {})
}
