// The configuration file that `myelin init` writes: the settings that most agents need, with the descriptions of the
// settings reference beside them.

interface AgentConfiguration {
  readonly name: string | undefined
  readonly home: string
  readonly listen: readonly string[]
  readonly peers: readonly string[]
  /** Settings of the group `keys`, by path. */
  readonly keys: Readonly<Record<string, string>>
  readonly isFips?: boolean
}

export async function agentConfigurationText(agent: AgentConfiguration): Promise<string> {
  const { settingRows } = await import('@myelin/node')
  const rows = new Map(settingRows().map((row) => [row.path, row]))
  const describe = (path: string) => `# ${rows.get(path)?.describes ?? path}`
  const list = (items: readonly string[], example: string) =>
    items.length > 0
      ? `[${items.map((item) => `\n  ${quote(item)},`).join('')}\n]`
      : `[] # such as ["${example}"]`
  return `# The configuration of a Myelin agent. All settings: myelin config show --reference
# Environment variables (MYELIN_LOG__LEVEL=debug) and options (--set log.level=debug) override this file.

${describe('name')}
name = ${quote(agent.name ?? 'agent')}

${describe('home')}
# The path is relative to the folder in which you run myelin.
home = ${quote(agent.home)}

${describe('listen')} Port 0 chooses a free port.
listen = ${list(agent.listen, '/ip4/0.0.0.0/tcp/4001')}

${describe('peers')} They get the role member.
peers = ${list(agent.peers, '/ip4/192.0.2.1/tcp/4001/p2p/12D3KooW…')}
${keysText(agent.keys, describe)}${agent.isFips ? `\n[crypto]\n${describe('crypto.isFips')}\nisFips = true\n` : ''}
[log]
${describe('log.level')}
level = "info" # ${rows.get('log.level')?.allowed}
${describe('log.format')}
format = "pretty" # ${rows.get('log.format')?.allowed}
${describe('log.file')}
# file = "myelin.log"

[shutdown]
${describe('shutdown.drainMs')}
# drainMs = ${rows.get('shutdown.drainMs')?.default}
`
}

/** Empty if the identity key is stored in the home, as usual. */
function keysText(
  keys: Readonly<Record<string, string>>,
  describe: (path: string) => string,
): string {
  const settings = Object.entries(keys).map(
    ([path, value]) => `${describe(path)}\n${path.slice('keys.'.length)} = ${quote(value)}\n`,
  )
  return settings.length === 0 ? '' : `\n[keys]\n${settings.join('')}`
}

/** Writes a TOML basic string. JSON's escapes are also TOML's, but TOML forbids DEL as well. */
function quote(text: string): string {
  return JSON.stringify(text).replaceAll('\u007f', '\\u007f')
}
