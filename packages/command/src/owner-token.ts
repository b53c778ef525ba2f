// The token with which the user who has started a local HTTP server calls it. It is new at each start,
// and stands in a file that other users cannot read, because the output of a service ends up in logs.

import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { writeFileAtomic } from '@myelin/base/system'

export function generateToken(): string {
  return randomBytes(32).toString('base64url')
}

/** Writes the token with mode 0600. Disposal deletes the file. */
export async function publishToken(token: string, path: string): Promise<Disposable> {
  await writeFileAtomic(path, Buffer.from(`${token}\n`))
  return { [Symbol.dispose]: () => rmSync(path, { force: true }) }
}

/** The token in the field Authorization of a request, or an empty text. */
export function bearerOf(authorization = ''): string {
  return /^Bearer +(\S+)$/i.exec(authorization)?.[1] ?? ''
}
