// Fails if a file has gained one of the private words that CONTRIBUTING.md lists.

import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { newUses } from './docs/private-words.ts'

/** What this commit has may stay. */
const baseline = '4a23c4cd'
/** They list the words, or copy text from elsewhere. */
const exempt = [
  'CONTRIBUTING.md',
  'package-lock.json',
  '*private-words*',
  '*.patch',
  'lab/planted-bugs/README.md',
  'scripts/test/times.json',
  '*/released-checks.txt',
].map((pattern) => `:!${pattern}`)
// Generated clients repeat the released names of methods, whose declarations are checked.
exempt.push(':(exclude,attr:linguist-generated)')

process.chdir(resolve(import.meta.dirname, '..'))
const succeeds = (...words: string[]): boolean => spawnSync('git', words).status === 0
const git = (...words: string[]): string =>
  execFileSync('git', words, { encoding: 'utf8', maxBuffer: Number.POSITIVE_INFINITY })

if (succeeds('cat-file', '-e', `${baseline}^{commit}`)) {
  const format = ['--unified=0', '--find-renames', '--no-color', '--no-ext-diff', '--dst-prefix=b/']
  const diffs = [git('diff', ...format, baseline, '--', ...exempt), ...untrackedAsDiffs()]
  const known = new Map<string, boolean>()
  const isKnown = (name: string): boolean =>
    known.getOrInsertComputed(name, () => succeeds('grep', '-qFw', '-e', name, baseline))
  for (const { path, text, instead } of newUses(diffs.join(''), isKnown)) {
    console.error(
      `words: ${path} has gained "${text}": write ${instead}, as CONTRIBUTING.md lists it`,
    )
    process.exitCode = 1
  }
} else console.log(`words: not checked, because this clone lacks the commit ${baseline}`)

function* untrackedAsDiffs(): Generator<string> {
  const paths = git('ls-files', '-z', '--others', '--exclude-standard', '--', ...exempt)
  for (const path of paths.split('\0').filter((one) => /\.\w+$/.test(one))) {
    const text = readFileSync(path, 'utf8')
    if (!text.includes('\0'))
      yield `diff --git new\n+++ b/${path}\n@@\n${text.replace(/^/gm, '+')}\n`
  }
}
