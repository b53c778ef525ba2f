// Makes a subject of a home. If its agent runs, the settings and rules are those that the agent
// reports, whatever its files say by now.

import { isAbsolute } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { MyelinError } from '@myelin/base'
import type { Rules } from '@myelin/guard'
import type {
  Configuration,
  HealthReport,
  RuntimeRisk,
  SignedEvidence,
} from '@myelin/node/inspection'
import { connectControl } from '@myelin/node/inspection'
import { answerMs } from '../model/limits.ts'
import { NoVerdict, notChecked, type Subject, valueAt } from '../model/subject.ts'
import { addUnread, type Reading } from './reading.ts'
import { pathsFrom, policyOf } from './settings-subject.ts'

export interface AgentAnswers {
  readonly evidence: SignedEvidence
  readonly health: HealthReport | undefined
}

/** The parts of the evidence that are judged. */
interface Reported {
  readonly versions: { readonly myelin: string }
  readonly process?: { readonly folder: string; readonly risks: readonly RuntimeRisk[] }
  readonly configuration: Configuration
  readonly rules: Rules
}

/**
 * The evidence has these as they were at the start, although a reload changes them, or options of
 * `myelin up` replace them as a matter of course.
 */
const uncompared =
  /^(?:name|home|listen|peers|access\.(?:allow|deny)|(?:log|rates)\.\w+|response\.(?!isWatching)\w+)$/

/** `files` are the settings with which the agent would start. */
export async function addHome(reading: Reading, home: string, files?: Subject): Promise<void> {
  const answers = await ask(home).catch((error: unknown) => {
    if (error instanceof MyelinError && error.code === 'NODE_DAEMON_ABSENT') return 'stopped'
    const code = error instanceof MyelinError ? ` (${error.code})` : ''
    const problem = `The agent of this home does not say what it runs with${code}.`
    addUnread(reading, { problem, place: { file: home } })
    return 'silent'
  })
  if (typeof answers !== 'string') {
    reading.subjects.push(await runningSubject(reading, answers, home, files))
    if (files !== undefined && files.documents.length > 0) reading.subjects.push(files)
    return
  }
  if (files !== undefined && answers === 'stopped') {
    reading.subjects.push({ ...files, name: `the stopped agent of ${home}`, home })
    return
  }
  const why = answers === 'stopped' ? 'is not running' : 'does not answer'
  const unknown = () => notChecked(`the agent ${why}, and a home holds no settings`)
  reading.subjects.push({
    name: `the home ${home}`,
    place: { file: home },
    home,
    documents: [],
    lookUp: unknown,
    placeOf: () => undefined,
    rules: unknown,
    pathOf: unknown,
  })
}

export async function runningSubject(
  reading: Reading,
  { evidence, health }: AgentAnswers,
  home: string | undefined,
  files?: Subject,
): Promise<Subject> {
  const { versions, process: facts, configuration, rules } = evidence.evidence as never as Reported
  const isCurrent = facts !== undefined
  const lookUp = (path: string) => {
    const value = valueAt(configuration, path.split('.'))
    // JSON leaves out a text that is not set, and an older agent what it does not know.
    if (value !== undefined || reading.declared.leaves.get(path)?.kind === 'text') return value
    return notChecked(`this agent's version has no setting ${path}`)
  }
  const pathOf = (named: string) => {
    if (isCurrent) return pathsFrom(facts.folder === process.cwd() ? '.' : facts.folder)(named)
    return isAbsolute(named) ? named : notChecked('this agent does not say in which folder it runs')
  }
  const isSame = (path: string) => {
    try {
      return isDeepStrictEqual(files?.lookUp(path), lookUp(path))
    } catch (error) {
      if (error instanceof NoVerdict) return undefined
      throw error
    }
  }
  const drift = [...reading.declared.leaves.keys()].flatMap((setting) => {
    const place = files?.placeOf(setting)
    const differs =
      place?.line !== undefined && !uncompared.test(setting) && isSame(setting) === false
    return differs ? [{ setting, place }] : []
  })
  const policy = await policyOf(reading, { lookUp, pathOf }, configuration)
  return {
    name: home === undefined ? 'the running agent' : `the running agent of ${home}`,
    place: { file: home },
    lookUp,
    pathOf,
    home,
    rules: () => rules,
    documents: policy.documents,
    placeOf: (path) => (isSame(path) === true ? files?.placeOf(path) : undefined),
    policyPlaceOf: (path) => policy.policyPlaceOf?.(path),
    running: {
      version: versions.myelin,
      risks: facts?.risks,
      health: health?.lines,
      drift: files?.documents.length ? drift : undefined,
    },
  }
}

async function ask(home: string): Promise<AgentAnswers> {
  await using control = await connectControl(home)
  const options = { signal: AbortSignal.timeout(answerMs) }
  const evidence = await control.call('evidence', {}, options)
  // An agent of an earlier version does not know this method.
  const health = await control.call('health', {}, options).catch(() => undefined)
  return { evidence, health }
}
