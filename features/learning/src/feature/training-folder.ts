// The files of a training in its folder: who may write them, what a restore does to them, and their end.

import { existsSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { shellWord } from '@myelin/base'
import { fileStore } from '@myelin/base/system'
import { CliError } from '@myelin/command'
import type { AllDuties, HealthLine, Restoring } from '@myelin/feature'
import { lockBeside } from '@myelin/storage'
import { accountPattern, readFields, saveAccount } from '../privacy/account-file.ts'
import { awaitsStatement, markLaterAccounts, markRestored } from '../privacy/restored-account.ts'
import { type RunningTraining, ShownTrainings } from './dashboard/shown-trainings.ts'
import { readRecordIfAny, stateOf } from './learn/training-record.ts'
import { progressFile, trainingFiles, workersFolder } from './names.ts'

/** Two processes would each spend the whole budget, and overwrite each other's rounds. */
export function lockTraining(home: string | undefined): Disposable | undefined {
  if (home === undefined) return undefined
  return lockBeside(join(home, 'training'), (cause) => {
    const message = `another process has the training in ${shellWord(home)} open; stop it, or name another folder with --home`
    return new CliError('CLI_HOME', message, { cause })
  })
}

export async function accountsIn(home: string): Promise<readonly string[]> {
  return existsSync(home) ? (await readdir(home)).filter((name) => accountPattern.test(name)) : []
}

/** Resolves with the names of what was deleted. The agent's keys stay. Throws `CLI_HOME`. */
export async function deleteTraining(
  home: string,
  { force = false } = {},
): Promise<readonly string[]> {
  const names = existsSync(home) ? await readdir(home) : []
  // `learn start` has made the homes of its own workers.
  const isOwnWorker = (name: string) => names.includes('training.json') && /^worker-\d+$/.test(name)
  const found = names.filter(
    (name) =>
      [...trainingFiles, workersFolder].includes(name) ||
      accountPattern.test(name) ||
      isOwnWorker(name),
  )
  if (found.length === 0) return []
  using locks = new DisposableStack()
  const inner = names.includes(workersFolder) ? await readdir(join(home, workersFolder)) : []
  const workers = [...names.filter(isOwnWorker), ...inner.map((name) => join(workersFolder, name))]
  for (const name of ['', ...workers]) locks.use(lockTraining(join(home, name)))
  const objection = force ? undefined : await objectionTo(home, found)
  if (objection !== undefined)
    throw new CliError(
      'CLI_HOME',
      `${objection}; to delete it all the same, run: myelin learn delete --force --home ${shellWord(home)}`,
    )
  // The record goes last, so that a deletion that was interrupted can be repeated.
  const inOrder = found.toSorted(
    (a, b) => Number(a === 'training.json') - Number(b === 'training.json'),
  )
  for (const name of [progressFile, ...inOrder])
    await rm(join(home, name), { recursive: true, force: true })
  return found
}

async function objectionTo(home: string, names: readonly string[]): Promise<string | undefined> {
  const record = await readRecordIfAny(home)
  const isUnfinished =
    record === undefined ? names.includes('swarm.checkpoint') : record.state !== 'ended'
  if (isUnfinished) return 'the training has not ended'
  const account = names.find((name) => accountPattern.test(name))
  return account && `without ${account}, the same data would get its whole privacy budget again`
}

export async function restoreTraining({
  folder,
  names,
  original,
}: Restoring): Promise<readonly string[]> {
  const later = original === undefined ? [] : await takeAccounts(original, folder)
  const accounts = [...new Set([...names, ...later])].filter((name) =>
    accountPattern.test(posix.basename(name)),
  )
  await markLaterAccounts(fileStore(folder))
  for (const name of accounts)
    await markRestored(fileStore(join(folder, posix.dirname(name))), posix.basename(name))
  return accounts.map(
    (name) =>
      `${name} lacks the privacy budget that was spent after the backup, and counts as used up; state the total with "myelin learn spent EPSILON --home DIR", where DIR is the folder of that file.`,
  )
}

/** Copies the newer accounts. They still need a statement, because the original may have been in other hands. */
async function takeAccounts(original: string, folder: string): Promise<readonly string[]> {
  const taken: string[] = []
  for (const name of await accountsIn(original)) {
    const fields = await readFields(fileStore(original), name)
    if (fields === undefined) continue
    await saveAccount(fileStore(folder), name, fields)
    taken.push(name)
  }
  return taken
}

/** Workers are let in by the trust store alone, so a removed one has no part left. */
export function trainingDuties(home: string | undefined): RunningTraining & AllDuties {
  return {
    shown: new ShownTrainings(home),
    health: () => (home === undefined ? [] : trainingLines(home)),
    forgetPeer: async () => ({ remaining: [], unchecked: [] }),
    end: () => home && deleteTraining(home),
  }
}

async function trainingLines(home: string): Promise<readonly HealthLine[]> {
  const lines: HealthLine[] = []
  for (const name of await accountsIn(home)) {
    if (!(await awaitsStatement(fileStore(home), name))) continue
    const says = `${name} was restored, and counts as used up`
    const mend = `state the total: myelin learn spent EPSILON --home ${shellWord(home)}`
    lines.push({ check: 'budget', state: 'fault', says, mend })
  }
  const record = await readRecordIfAny(home)
  if (record === undefined) return lines
  const [state, done] = [stateOf(record), record.results.length]
  const says = `the training has done ${done} of ${record.rounds} rounds (${state})`
  const line = { check: 'rounds', says, figures: { rounds_left: record.rounds - done } }
  const mend = `go on with: myelin learn start --home ${shellWord(home)}`
  return [
    ...lines,
    state === 'stopped' ? { ...line, state: 'warning', mend } : { ...line, state: 'ok' },
  ]
}
