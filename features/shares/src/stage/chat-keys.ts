// The keys of the users of `myelin stage chat`. All chat servers of an agent take the same ones.

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { writeFileAtomic } from '@myelin/base/system'
import { ClientTokens } from '@myelin/home/client-tokens'
import { chatFiles } from '../names.ts'

const owner = 'owner'

export function chatKeys(home: string): ClientTokens {
  return new ClientTokens(join(home, chatFiles.keys), 'myelin stage key')
}

/** The key of the user `owner` stands in a file, because the output of a service ends up in logs. */
export async function ownerKey(home: string): Promise<string> {
  const [keys, path] = [chatKeys(home), join(home, chatFiles.ownerKey)]
  const stored = (await readFile(path, 'utf8').catch(() => '')).trim()
  if (keys.nameOf(stored) === owner) return stored
  return await issueKey(home, owner)
}

export async function issueKey(home: string, user: string): Promise<string> {
  const keys = chatKeys(home)
  const key = keys.issue(user)
  if (keys.nameOf(key) === owner)
    await writeFileAtomic(join(home, chatFiles.ownerKey), Buffer.from(`${key}\n`))
  return key
}
