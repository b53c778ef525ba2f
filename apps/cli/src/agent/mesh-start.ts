// A home notes that its agent last ran with `--mesh`, and with which addresses and key. Commands that
// start the agent by themselves then give it the same mesh, and no wider reach than its owner did.

import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { isOwnHome, settingAt } from '@myelin/agent/requirements'
import { describeError, utf8Encode } from '@myelin/base'
import { CliError } from '@myelin/command'
import { type EffectiveConfiguration, isGiven } from '../configuration/configuration.ts'

/** The settings that options or variables have given to that start, by their paths. */
export type MeshStart = Readonly<Record<string, string | readonly string[]>>

const fileName = 'myelin-mesh.json'
/** Each with its option, if it has one. */
const notedSettings: Readonly<Record<string, string | undefined>> = {
  name: '--name',
  listen: '--listen',
  peers: '--peer',
  'mesh.keyFile': '--mesh-key',
  'mesh.view': undefined,
  'mesh.routing': undefined,
  announce: undefined,
  'discovery.use': undefined,
  'discovery.bootstrap': undefined,
}

const lastingSettings = ['listen', 'mesh.keyFile', 'discovery.use', 'discovery.bootstrap']

export function hasMeshStart(home: string): boolean {
  return existsSync(join(home, fileName))
}

/** Undefined unless the last start had `--mesh`. Throws `CLI_HOME`, because a guess could choose another mesh. */
export function readMeshStart(home: string): MeshStart | undefined {
  const path = join(home, fileName)
  if (!existsSync(path)) return undefined
  try {
    const { version, settings } = JSON.parse(readFileSync(path, 'utf8'))
    const isSetting = ([name, value]: [string, unknown]): boolean =>
      Object.hasOwn(notedSettings, name) && [value].flat().every((one) => typeof one === 'string')
    if (version === 1 && Object.entries(settings).every(isSetting)) return settings
    throw new Error('it is damaged, or a later version of Myelin has written it')
  } catch (cause) {
    const mend = 'delete it, and start the agent once with "myelin up --mesh" and its options'
    throw new CliError('CLI_HOME', `cannot use ${path} (${describeError(cause)}); ${mend}`, {
      cause,
    })
  }
}

export async function meshStartOf(loaded: EffectiveConfiguration): Promise<MeshStart> {
  const given = Object.keys(notedSettings).filter((path) => isGiven(loaded, path))
  return Object.fromEntries(
    given.map((path) => {
      const value = settingAt(loaded.value, path) as string | readonly string[]
      return [path, path === 'mesh.keyFile' ? resolve(String(value)) : value]
    }),
  )
}

/** The options of the last start without which the agent would reach other peers. Throws `CLI_HOME`. */
export function lastingOptions(home: string): MeshStart {
  const earlier = Object.entries(readMeshStart(home) ?? {})
  return Object.fromEntries(earlier.filter(([path]) => lastingSettings.includes(path)))
}

/** Undefined notes a start without `--mesh`. */
export async function noteMeshStart(home: string, settings: MeshStart | undefined): Promise<void> {
  const { writeFileAtomic } = await import('@myelin/base/system')
  const path = join(home, fileName)
  if (!isOwnHome(home)) return
  if (settings === undefined) rmSync(path, { force: true })
  else await writeFileAtomic(path, utf8Encode(`${JSON.stringify({ version: 1, settings })}\n`))
}

/** The options with which `myelin up` repeats that start. */
export function meshWords(start: MeshStart): string[] {
  const words = Object.entries(start).flatMap(([path, value]) => {
    const [option, values] = [notedSettings[path], [value].flat()]
    return option ? values.flatMap((one) => [option, one]) : ['--set', `${path}=${values.join()}`]
  })
  return ['--mesh', ...words]
}
