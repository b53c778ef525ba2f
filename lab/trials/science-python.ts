// A Python with the large libraries that trials of learning compare with. It is installed on first use.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { toolsFolder } from '@myelin/testkit'
import {
  type CondaPackage,
  fromConda,
  fromPypi,
  type PypiPackage,
} from '../../scripts/programs/versions.ts'

/** The interpreter of the stages with language models. */
export function pythonWithTransformers(): string {
  const wheels = ['transformers', 'peft', 'torchao', 'starlette', 'uvicorn', 'openai'] as const
  return pythonWith('transformers', ['pytorch-cpu'], wheels)
}

/** Returns the path of an interpreter that has these packages of conda-forge, and `wheels` of PyPI. */
export function pythonWith(
  name: string,
  packages: readonly CondaPackage[],
  wheels: readonly PypiPackage[] = [],
): string {
  const folder = join(toolsFolder(), `python-${name}`)
  const python = join(folder, 'bin', 'python')
  const pinned = (['python', ...packages] as const).map(fromConda)
  const pinnedWheels = wheels.map((wheel) => fromPypi(wheel))
  const mark = join(folder, [...pinned, ...pinnedWheels].join(','))
  if (!existsSync(mark)) {
    console.log(`installing ${packages.join(', ')} with micromamba; this takes some minutes`)
    rmSync(folder, { recursive: true, force: true })
    const words = ['create', '-q', '-y', '-p', folder, '-c', 'conda-forge', 'pip']
    execFileSync('micromamba', [...words, ...pinned], { stdio: ['ignore', 'ignore', 'inherit'] })
    const install = ['-m', 'pip', 'install', '--quiet', ...pinnedWheels]
    if (wheels.length > 0) execFileSync(python, install)
    writeFileSync(mark, '')
  }
  return python
}

/** Runs the samples in Python of a guide in `folder`, and compares what they print. */
export function checkSamples(guide: string, folder: string, run: (...words: string[]) => string) {
  const text = readFileSync(join(import.meta.dirname, `../../docs/guides/${guide}.md`), 'utf8')
  const samples = [...text.matchAll(/^```python\n(.*?)^```/gms)]
  assert.ok(samples.length > 0, guide)
  for (const [, code = ''] of samples) {
    const printed = run('-c', `import os; os.chdir(${JSON.stringify(folder)})\n${code}`)
    assert.deepEqual(printed.trim().split('\n'), code.match(/(?<=# prints: ).*/g), guide)
  }
}
