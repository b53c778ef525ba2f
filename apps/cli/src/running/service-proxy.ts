// Passes the proxy variables of this call on to a service, which inherits no environment.

import { mkdir, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { proxyVariables } from '@myelin/transport/proxy'

type Variables = Readonly<Record<string, string>>

/** Every user can read the file of a service, so the variables with a login are kept apart. */
export function proxyEnvironment(environment: Readonly<Record<string, string | undefined>>): {
  readonly open: Variables
  readonly secret: Variables
} {
  const [open, secret]: [Record<string, string>, Record<string, string>] = [{}, {}]
  for (const name of proxyVariables) {
    const value = environment[name]?.replace(/\s/g, ' ').trim()
    if (value) (value.includes('@') ? secret : open)[name] = value
  }
  return { open, secret }
}

/** Writes an EnvironmentFile of systemd.exec(5) that only its owner can read, or removes it. */
export async function writeProxyFile(file: string, secret: Variables): Promise<void> {
  const lines = Object.entries(secret).map(
    ([name, value]) => `${name}="${value.replace(/["\\`$]/g, '\\$&')}"\n`,
  )
  await rm(file, { force: true })
  if (lines.length === 0) return
  await mkdir(dirname(file), { recursive: true })
  await writeFile(file, lines.join(''), { mode: 0o600, flag: 'wx' })
}
