// The Python of this machine, and the modules that a sample may use if they are there.

import { spawnSync } from 'node:child_process'
import type { Sample } from './sample.ts'

/** By name, whether a module takes seconds to load. A sample that imports any other that is missing fails. */
const isSlowModule: Readonly<Record<string, boolean>> = {
  numpy: false,
  onnxruntime: true,
  safetensors: true,
  torch: true,
}

/** A sample has another home than the user, so `-s` hides the modules that are installed there. */
const probe = `import importlib.util, sys
assert sys.version_info >= (3, 11)
print(sys.executable, *filter(importlib.util.find_spec, sys.argv[1:]), sep="\\n")`
const probed = spawnSync('python3', ['-s', '-c', probe, ...Object.keys(isSlowModule)], {
  encoding: 'utf8',
})
const [program = '', ...installed] = probed.status === 0 ? probed.stdout.trim().split(/\r?\n/) : []

export const python: string = program

/** Compiles a file and runs its imports alone. */
export const importsScript = `import ast, sys
tree = ast.parse(open(sys.argv[1]).read(), sys.argv[1])
compile(tree, sys.argv[1], "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT)
tree.body = [node for node in ast.walk(tree) if isinstance(node, (ast.Import, ast.ImportFrom))]
exec(compile(tree, sys.argv[1], "exec"))`

export function skipWithoutPython(sample: Sample): string | false {
  if (python === '') return 'Python 3.11 or later is not installed'
  const missing = modulesOf(sample).filter((name) => !installed.includes(name))
  return missing.length > 0 && `Python lacks ${missing.join(' and ')}`
}

export function hasSlowModules(sample: Sample): boolean {
  return modulesOf(sample).some((name) => isSlowModule[name])
}

function modulesOf({ code }: Sample): string[] {
  const names = Object.keys(isSlowModule)
  return names.filter((name) => new RegExp(`^(?:from |import (?:.*, )?)${name}\\b`, 'm').test(code))
}
