// Divides the stages into units, each of which passes or fails alone: a test file, a command, or a part of a command.
// The key of a unit is a digest of all that its result depends on, so a result holds as long as the key is the same.

import { hash } from 'node:crypto'
import { buildsFor } from '../test/steps.ts'
import { type Area, Inputs } from './inputs.ts'
import { declaredInputs, isDocumentation } from './references.ts'
import type { CommandStage, Stages } from './stages.ts'
import type { Tree } from './tree.ts'

export interface Unit {
  /** Unique: the test file, the stage, or the stage and its part. */
  readonly name: string
  readonly stage: string
  /** The test file, or the part of a command. */
  readonly file?: string
  readonly key: string
  /** Whether one of these files is among its inputs. */
  isConcernedBy(paths: readonly string[]): boolean
}

export interface UnitSources {
  readonly tree: Tree
  readonly stages: Stages
  readonly testFiles: readonly string[]
  /** Files that the tree no longer has, and about which units will be asked. */
  readonly removed?: readonly string[]
}

/** Raise it after a fix to these scripts that makes the results of earlier runs doubtful. */
const keyVersion = 1
/** They make the tests run something else than the sources. */
const variables = ['MYELIN_COMMAND', 'MYELIN_LIBSSL'] as const
/** The program behind the build `package`. It packs all features and the manual, but a test uses only some of them. */
const packer = 'scripts/package.ts'

export function unitsOf({ tree, stages, testFiles, removed = [] }: UnitSources): readonly Unit[] {
  const inputs = new Inputs([...new Set([...tree.paths, ...removed])], (path) => tree.textOf(path))
  const present = new Set(tree.paths)
  const digests = new Map<Area, string>()
  const digestOf = (area: Area): string =>
    digests.getOrInsertComputed(area, () => {
      const files = inputs.filesOf(area).filter((path) => present.has(path))
      const lines = files.sort().map((path) => `${path} ${tree.digestOf(path)}\n`)
      return lines.length === 0 ? '' : hash('sha1', lines.join(''))
    })
  const machine = [
    keyVersion,
    process.version,
    process.arch,
    ...variables.map((name) => process.env[name]),
  ]
  const unitOf = (
    about: Pick<Unit, 'name' | 'stage' | 'file'>,
    areas: ReadonlySet<Area>,
    more: readonly unknown[] = [],
  ): Unit => ({
    ...about,
    key: hash('sha1', JSON.stringify([machine, more]) + [...areas].sort().map(digestOf).join('')),
    isConcernedBy: (paths) => paths.some((path) => areas.has(inputs.areaOf(path))),
  })

  const packing = [...inputs.of([packer])].filter((area) => area.startsWith('scripts/'))
  const tests = testFiles.map((file) => {
    const areas = new Set(inputs.of([file]))
    if (buildsFor(file).includes('package')) for (const area of packing) areas.add(area)
    const stage = stageOfTest(stages, file, areas.values().some(isDocumentation))
    const readsHistory = declaredInputs(tree.textOf(file)).includes('HEAD')
    return unitOf({ name: file, stage, file }, areas, readsHistory ? [tree.commit] : [])
  })
  const commands = Object.entries(stages).flatMap(([name, stage]) => {
    if (!('command' in stage)) return []
    const day = stage.dependsOn === 'day' ? new Date().toISOString().slice(0, 10) : ''
    const more = [stage.command, stage.environment, day]
    const { parts } = stage
    if (parts === undefined) return [unitOf({ name, stage: name }, inputsOf(inputs, stage), more)]
    return tree.paths
      .filter((file) => parts.test(file))
      .map((file) =>
        unitOf({ name: `${name} ${file}`, stage: name, file }, inputsOf(inputs, stage, file), more),
      )
  })
  return [...tests, ...commands]
}

/** The weekly run has the first choice, because it takes single files out of the tiers. */
function stageOfTest(stages: Stages, file: string, readsManual: boolean): string {
  const takers = Object.entries(stages).filter(
    ([, stage]) => 'takes' in stage && stage.takes(file, readsManual),
  )
  const [name] = takers.find(([, { run }]) => run === 'weekly') ?? takers[0] ?? []
  if (name === undefined) throw new Error(`no stage takes ${file}`)
  return name
}

function inputsOf(inputs: Inputs, stage: CommandStage, part?: string): ReadonlySet<Area> {
  if (stage.inputs === 'everything') return new Set(inputs.all())
  const isOtherPart = (path: string): boolean => path !== part && stage.parts?.test(path) === true
  const areas =
    stage.inputs === 'code'
      ? inputs.all()
      : [...inputs.of([...stage.inputs, ...(part === undefined ? [] : [part])], isOtherPart)]
  return new Set([...areas, ...(stage.launchers ?? [])].filter((area) => !isDocumentation(area)))
}
