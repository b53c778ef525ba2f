// Everything that takes input, from the registries of the product. Each needs a generator.

import { globSync, readFileSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { getCallSites } from 'node:util'
import { assistantTools } from '@myelin/assistants/mcp'
import { Fabric } from '@myelin/fabric'
import { programCalls } from '@myelin/fixtures/agents/door-world'
import { internalTypes, MessageTypes } from '@myelin/wire'
import { answers, streams } from '../../../features/a2a/src/operations.ts'
import { op } from '../../../packages/door/src/protocol/door-frame.ts'
import { around } from './around.ts'

const calls = [...(await programCalls()).keys()]
const root = resolve(import.meta.dirname, '../../..')
const registration = /\btypes\.register[<(]|\bregisterBytes\(|\.handleStream\(/
const route = /'((?:GET|POST|PUT|DELETE) [\w/]+)'/g

/** These files register only types that a program or an operator names, or pass a call on. */
const registersForPrograms =
  /\/(?:adapters|contracts|control|door|browser\/src|bridges)\/|\/(?:fabric|local-program|credentials\/src\/feature\/control)\.ts$/

/** These register only types that the scene has from another file of their feature. */
const registersAgain = /\/(?:page-vaults|anonymous-caller)\.ts$/

/** Watches what agents register, from its creation on. */
export class Targets implements Disposable {
  readonly #names = new Set<string>()
  readonly #files = new Set<string>()
  readonly #taps = new DisposableStack()

  constructor() {
    this.#taps.use(
      around(MessageTypes.prototype, 'register', (_, [type], register) => {
        this.#note()
        register(type)
      }),
    )
    this.#taps.use(
      around(Fabric.prototype, 'handleStream', (_, [type, handler], handleStream) => {
        this.#note()
        this.#names.add(`stream ${type}`)
        return handleStream(type, handler)
      }),
    )
  }

  /** `types` are the message types of an agent that uses all features. */
  all(types: readonly string[]): string[] {
    const gateway = sources(
      '{features/assistants,features/dashboard,integrations/gateway}/src/**/*.ts',
    )
      .map(([, code]) => code)
      .join()
    const named = (kind: string, names: Iterable<string>) =>
      [...names].map((name) => `${kind} ${name}`)
    const routes = new Set([...gateway.matchAll(route)].map(([, name]) => name as string))
    return [
      ...this.#names,
      ...named('message', [...types, 'json', ...internalTypes.keys()]),
      ...named(
        'tool',
        assistantTools.map(({ name }) => name),
      ),
      ...named('door', Object.keys(op)),
      ...named('call', calls),
      ...named('route', [...Object.keys({ ...answers, ...streams }), ...routes]),
    ]
  }

  /** The files that register a type or a stream, but have not: their feature is not in the scene. */
  get unused(): string[] {
    return sources('{packages,features,integrations,runtime}/*/src/**/*.ts')
      .filter(([file, code]) => registration.test(code) && !registersForPrograms.test(file))
      .map(([file]) => file)
      .filter((file) => !this.#files.has(file) && !registersAgain.test(file))
  }

  [Symbol.dispose](): void {
    this.#taps.dispose()
  }

  #note(): void {
    for (const { scriptName } of getCallSites(6))
      if (scriptName.startsWith('file:'))
        this.#files.add(relative(root, fileURLToPath(scriptName)).replaceAll('\\', '/'))
  }
}

/** The files, without their comments and messages. */
function sources(pattern: string): [file: string, code: string][] {
  return globSync(pattern, { cwd: root }).map((file) => [
    file.replaceAll('\\', '/'),
    readFileSync(resolve(root, file), 'utf8').replace(/^\s*(?:\/\/|\/?\*).*$/gm, ''),
  ])
}
