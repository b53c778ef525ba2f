// The packed package in a folder outside the checkout, without a registry: beside it lie only the dependencies that it declares,
// as links to those of the checkout. Programs run in a network of their own where Linux allows that.

import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { packedPackage } from '../package-folder.ts'
import { root } from './pages.ts'

interface Manifest {
  readonly bin: { readonly myelin: string }
  readonly dependencies: Readonly<Record<string, string>>
  readonly peerDependenciesMeta: object
}

const unshare = ['--user', '--map-current-user', '--keep-caps', '--net', 'sh', '-ec']
/** A local network with this machine alone in it. */
const networkScript = `ip link set lo up
ip link add lan type veth peer name wall
ip address add 10.0.0.2/24 dev lan
ip link set wall up
ip link set lan up
ip route add default dev lan`
/** Short programs end before the helper threads of V8 have paid off. */
export const nodeWords: readonly string[] = [
  process.execPath,
  '--single-threaded',
  '--min-semi-space-size=32',
]
const systemPath = [process.env.PATH, '/usr/sbin', '/sbin'].join(delimiter)

export const skipWithoutOwnNetwork: string | false =
  spawnSync('unshare', [...unshare, `${networkScript}\nnsenter --version`], {
    env: { PATH: systemPath },
  }).status !== 0 && 'needs a network of its own: Linux with unshare, nsenter and ip'

export class Installation implements AsyncDisposable {
  readonly folder: string = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'myelin-samples-')))
  #network: ChildProcess | undefined

  /** With `hasOptional`, the packages that the manifest calls optional are there too. */
  static async open({ hasOptional }: { readonly hasOptional: boolean }): Promise<Installation> {
    const installation = new Installation()
    try {
      await installation.#unpack(hasOptional)
      if (!skipWithoutOwnNetwork) await installation.#openNetwork()
      return installation
    } catch (error) {
      await installation[Symbol.asyncDispose]()
      throw error
    }
  }

  /** All variables of a program but its home. */
  get environment(): Record<string, string> {
    const programs = [join(this.folder, 'node_modules/.bin'), dirname(process.execPath), systemPath]
    const command = join(this.folder, 'node_modules/.bin/myelin')
    return {
      PATH: programs.join(delimiter),
      NODE_COMPILE_CACHE: join(this.folder, 'compiled'),
      PYTHONPATH: [join(this.folder, 'python'), process.env.PYTHONPATH ?? []]
        .flat()
        .join(delimiter),
      // With the same flags as the samples, the agents of Python find their code in the cache.
      MYELIN_COMMAND: [...nodeWords, command].map((word) => `"${word}"`).join(' '),
      PYTHONUNBUFFERED: '1',
      PYTHONUTF8: '1',
      // NumPy would start a thread for each core, which spins.
      OPENBLAS_NUM_THREADS: '1',
    }
  }

  /** The words that start a program in the network of this installation. */
  inNetwork(words: readonly string[]): readonly string[] {
    if (this.#network === undefined) return words
    const target = ['--target', String(this.#network.pid)]
    return ['nsenter', ...target, '--user', '--net', '--preserve-credentials', ...words]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#network?.kill()) await once(this.#network, 'exit')
    fs.rmSync(this.folder, { recursive: true, force: true })
  }

  async #unpack(hasOptional: boolean): Promise<void> {
    const modules = join(this.folder, 'node_modules')
    const own = join(modules, 'myelin')
    fs.mkdirSync(own, { recursive: true })
    const tarball = await packedPackage(this.folder)
    execFileSync('tar', ['-xzf', tarball, '-C', own, '--strip-components=1'])
    const manifest = JSON.parse(fs.readFileSync(join(own, 'package.json'), 'utf8')) as Manifest
    const names = { ...manifest.dependencies, ...(hasOptional && manifest.peerDependenciesMeta) }
    for (const name of new Set([...Object.keys(names), '@types/node']))
      link(join(root, 'node_modules', name), join(modules, name))
    fs.chmodSync(join(own, manifest.bin.myelin), 0o755)
    link(join(own, manifest.bin.myelin), join(modules, '.bin/myelin'))
    fs.writeFileSync(join(this.folder, 'package.json'), '{ "type": "module" }')
    // These are the files of the wheel, but for its copy of the command.
    fs.cpSync(join(root, 'sdks/python/src'), join(this.folder, 'python'), { recursive: true })
  }

  /** The network lasts as long as `cat`, which ends with this process at the latest. */
  async #openNetwork(): Promise<void> {
    const child = spawn('unshare', [...unshare, `${networkScript}\necho ready\nexec cat`], {
      env: { PATH: systemPath },
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.#network = child
    const [said] = await Promise.race([once(child.stdout, 'data'), once(child, 'exit')])
    assert.equal(String(said), 'ready\n')
  }
}

function link(target: string, path: string): void {
  fs.mkdirSync(dirname(path), { recursive: true })
  fs.symlinkSync(target, path)
}
