// Whether the keys of a home or an authority have a passphrase, and whether a given one is right.

import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Random } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import { keyFileName } from '@myelin/home'
import { fileKeys, loadAgentKeys } from '@myelin/identity'
import { unlessGone } from './home-files.ts'

/** False also if only a key provider could tell. */
export async function hasPassphrase(folder: string): Promise<boolean> {
  return (await sealedKeyOf(folder)) !== undefined
}

/** A backup with a mistyped passphrase could never be restored. Throws `IDENTITY_PASSPHRASE`. */
export async function checkPassphrase(
  folder: string,
  { passphrase, random }: { readonly passphrase: string; readonly random: Random },
): Promise<void> {
  const name = await sealedKeyOf(folder)
  if (name === undefined) return
  const store = fileStore(folder)
  if (name === keyFileName) {
    using _keys = await loadAgentKeys({ passphrase, random, store })
    return
  }
  await using keys = fileKeys({ passphrase, random, store })
  await keys.open(name.slice('keys/'.length, -'.key'.length))
}

async function sealedKeyOf(folder: string): Promise<string | undefined> {
  // The secret of a TPM seals the keys in the same way, with or without a passphrase.
  if (existsSync(join(folder, 'tpm'))) return undefined
  const others = (await unlessGone(readdir(join(folder, 'keys')))) ?? []
  const ofAuthority = others.filter((name) => name.endsWith('.key')).map((name) => `keys/${name}`)
  const isAuthority = existsSync(join(folder, 'register.sqlite'))
  for (const name of isAuthority ? ofAuthority : [keyFileName]) {
    const text = await unlessGone(readFile(join(folder, name), 'utf8'))
    if (/"(?:argon2id|pbkdf2)"/.test(text ?? '')) return name
  }
  return undefined
}
