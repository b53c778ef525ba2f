// The packages and what they import, as a Mermaid diagram.

import { readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { packagePath } from '../layers/workspaces.ts'

interface Layers {
  readonly layers: readonly string[]
  readonly beside: readonly string[]
  readonly lab: readonly string[]
  readonly apps: readonly string[]
}

const scope = '@myelin/'

/** In the order of layers.json, with the packages that others build on at the top. */
export function layerDiagram(): string {
  const { layers, beside, lab, apps } = JSON.parse(readFileSync('layers.json', 'utf8')) as Layers
  const folders = [
    ...[...layers, ...beside].map((name) => packagePath(name)),
    ...lab.map((name) => `lab/${name}`),
    ...apps.map((name) => `apps/${name}`),
  ]
  const used = new Map(folders.map((one) => [basename(one), dependenciesOf(`${one}/package.json`)]))
  const lines = [...used].map(([name, dependencies]) => {
    const direct = dependencies.filter(
      (one) => !dependencies.some((other) => other !== one && reaches(used, other, one)),
    )
    return `  ${name}${direct.length === 0 ? '' : ` --> ${direct.join(' & ')}`}\n`
  })
  return `flowchart BT\n${lines.join('')}`
}

function dependenciesOf(manifest: string): string[] {
  const { dependencies = {} } = JSON.parse(readFileSync(manifest, 'utf8')) as {
    dependencies?: Record<string, string>
  }
  return Object.keys(dependencies)
    .filter((name) => name.startsWith(scope))
    .map((name) => name.slice(scope.length))
}

function reaches(used: ReadonlyMap<string, readonly string[]>, from: string, to: string): boolean {
  return (used.get(from) ?? []).some((next) => next === to || reaches(used, next, to))
}
