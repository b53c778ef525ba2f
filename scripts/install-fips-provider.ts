// Fetches OpenSSL's FIPS provider from Debian 13 for tests, and writes a configuration with which Node.js loads it.
// Debian 12 has no such package, so apt gets sources and lists of its own here, and the system stays as it is.

import { execFileSync } from 'node:child_process'
import { createHmac } from 'node:crypto'
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Public: every build of OpenSSL checks its module with this key. Operators run `openssl fipsinstall` instead. */
const moduleKey = 'f4556650ac31d35461610bac4ed81b1a181b2d8a43ea2854cbae22ca74560813'
const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg'

/** Writes the configuration last, so it exists only if all went well. Throws if a step fails. */
export function installFipsProvider(configuration: string, aptOptions: readonly string[]): void {
  const folder = dirname(configuration)
  const lists = join(folder, 'lists')
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(join(lists, 'partial'), { recursive: true })
  const run = (program: string, ...words: string[]): string =>
    execFileSync(program, words, { cwd: folder, encoding: 'utf8', stdio: 'pipe', timeout: 300_000 })

  const format = ['--format', '$(REPO_URI)']
  const [mirror] = run('apt-get', 'indextargets', ...format, 'Label: Debian').split('\n')
  const sources = join(folder, 'sources.list')
  writeFileSync(sources, `deb [signed-by=${keyring}] ${mirror} trixie main\n`)
  const options = [
    ...aptOptions,
    ...[`Dir::Etc::SourceList=${sources}`, 'Dir::Etc::SourceParts=-'],
    ...[`Dir::State::Lists=${lists}`, `Dir::Cache=${lists}`],
  ].flatMap((option) => ['-o', option])
  run('apt-get', ...options, 'update')
  run('apt-get', ...options, 'download', 'openssl-provider-fips')
  for (const archive of globSync('*.deb', { cwd: folder })) run('dpkg', '-x', archive, '.')
  rmSync(lists, { recursive: true })

  const [module] = globSync(join(folder, 'usr', '**', 'fips.so'))
  if (module === undefined) throw new Error('the package holds no fips.so')
  writeFileSync(configuration, configurationFor(module))
}

function configurationFor(module: string): string {
  const mac = createHmac('sha256', Buffer.from(moduleKey, 'hex')).update(readFileSync(module))
  const sections = {
    start: ['providers = providers', 'alg_section = algorithms'],
    providers: ['fips = fips', 'base = base'],
    base: ['activate = 1'],
    fips: [
      ...[`module = ${module}`, `module-mac = ${mac.digest('hex')}`],
      ...['activate = 1', 'security-checks = 1'],
    ],
    algorithms: ['default_properties = fips=yes'],
  }
  const lines = Object.entries(sections).flatMap(([name, settings]) => [`[${name}]`, ...settings])
  return ['nodejs_conf = start', ...lines, ''].join('\n')
}
