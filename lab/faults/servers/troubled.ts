// A server with its troubles, apart from what Myelin uses it for.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Cell } from './cell.ts'
import type { Scene } from './row.ts'

export const login = { user: 'myelin', password: 'only-for-this-trial' }

export interface Troubled extends Pick<Scene, 'named' | 'trouble'> {
  /** Without the login. */
  readonly url: string
}

export function passwordFile({ folder }: Cell): string {
  const file = join(folder, 'password')
  writeFileSync(file, login.password, { mode: 0o600 })
  return file
}

/** In the form that clusters and jobs take. */
export function addressWithLogin(cell: Cell, { url }: Troubled): string {
  return `${url.replace('//', `//${login.user}@`)}${url.includes('?') ? '&' : '?'}password-file=${passwordFile(cell)}`
}
