// Repositories in a temporary folder, made by the real git.

import { spawnSync } from 'node:child_process'
import { mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import type { Assistant } from '@myelin/assistants'
import { folderOf } from '@myelin/fixtures/assistants/assistants-scene'

export function openRepositories(t: TestContext, variables: Record<string, string> = {}) {
  const root = realpathSync(folderOf(t))
  const env = { PATH: process.env.PATH ?? '', HOME: root, ...variables }
  const at = (path: string) => join(root, path)
  const tryGit = (folder: string, ...words: readonly string[]) => {
    const settings = ['user.name=test', 'user.email=test@example.org', 'protocol.file.allow=always']
    const all = [...settings.flatMap((one) => ['-c', one]), ...words]
    return spawnSync('git', all, { cwd: at(folder), env, encoding: 'utf8' })
  }
  const git = (folder: string, ...words: readonly string[]) => {
    const { status, stdout, stderr } = tryGit(folder, ...words)
    if (status !== 0) throw new Error(`git ${words.join(' ')}: ${stderr}`)
    return stdout
  }
  const put = (path: string, text = `${path}\n`) => {
    mkdirSync(dirname(at(path)), { recursive: true })
    writeFileSync(at(path), text)
  }
  const commit = (folder: string) => {
    git(folder, 'add', '--all')
    git(folder, 'commit', '--quiet', '--no-verify', '--message', 'change')
  }
  const create = (folder: string, files: readonly string[] = ['README.md']) => {
    for (const file of files) put(`${folder}/${file}`)
    git(folder, 'init', '--quiet', '--initial-branch=main')
    commit(folder)
  }
  return { root, env, at, git, tryGit, put, commit, create }
}

export async function takes(assistant: Assistant, pattern: string): Promise<boolean> {
  return (await assistant.lease({ pattern, forMs: 600_000 })).isHeld
}
