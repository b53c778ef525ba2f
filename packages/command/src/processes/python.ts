// The interpreter and the variables of a Python process. The agent starts it in another folder, and
// perhaps after a reboot, so every path becomes absolute.

import { execFile } from 'node:child_process'
import { basename, delimiter, isAbsolute } from 'node:path'
import { promisify } from 'node:util'
import { shellWord } from '@myelin/base'
import { CliError } from '../errors.ts'
import { linkedPath } from '../linked-path.ts'
import { printable } from '../terminal/output.ts'
import { type Environment, requireProgram } from './process-groups.ts'
import { forNetworks, inherited, variableOf } from './variables.ts'

/** What chooses the packages, the model, the device and the threads. */
const forModels =
  /^(?:(?:HF|HUGGING_?FACE|TRANSFORMERS|(?:PY)?TORCH|CUDA|HIP|ROCR|HSA|OMP|MKL)_\w+|PYTHON\w+|(?:DY)?LD_LIBRARY_PATH|XDG_CACHE_HOME|NO_PROXY|no_proxy)$/
const pathLists = /^(?:PYTHON|(?:DY)?LD_LIBRARY_)?PATH$/
const paths = /_(?:HOME|CACHE|PATH|FILE|DIR|BUNDLE)$|^PYTHON(?:USERBASE|PYCACHEPREFIX)$/
const answerMs = 60_000

/** `added` are the values of `--env`. */
export function pythonEnvironment(
  own: Environment,
  added: readonly string[],
): Record<string, string> {
  const names = Object.keys(own).filter(
    (name) => inherited.includes(name) || forNetworks.test(name) || forModels.test(name),
  )
  const variables = [...names, ...added].map((one) => variableOf(one, own))
  return {
    // Each step of a bar would be a line of the log.
    HF_HUB_DISABLE_PROGRESS_BARS: '1',
    ...Object.fromEntries(variables.map(([name, value]) => [name, absolute(name, value, own)])),
  }
}

function absolute(name: string, value: string, own: Environment): string {
  // Hugging Face expands these itself. Numbers are switches, as in PYTORCH_NO_CUDA_MEMORY_CACHE.
  if (/^(?:$|[~$]|\d+$)/.test(value)) return value
  const whole = (path: string) => (isAbsolute(path) ? path : linkedPath(path, own))
  if (pathLists.test(name)) return value.split(delimiter).map(whole).join(delimiter)
  return paths.test(name) && (forModels.test(name) || forNetworks.test(name)) ? whole(value) : value
}

/** Links are not followed, because a virtual environment is known by its link to the interpreter. */
export async function findPython(written: string | undefined, own: Environment): Promise<string> {
  const usual = process.platform === 'win32' ? 'python' : 'python3'
  const python = written ?? own._MYELIN_PYTHON ?? usual
  try {
    requireProgram(python, own)
    if (basename(python) !== python) return linkedPath(python, own)
    // A shim, as of pyenv, chooses its interpreter by the current folder.
    const words = ['-c', 'import sys; print(sys.executable)']
    const { stdout } = await promisify(execFile)(python, words, { env: own, timeout: answerMs })
    const path = stdout.trim().split('\n').at(-1) ?? ''
    if (isAbsolute(path)) return path
  } catch {
    // The advice is the same for each cause.
  }
  const advice = 'install Python 3.14 or later, or name its path with --python'
  throw new CliError('CLI_INPUT', `there is no Python "${printable(python)}" to run; ${advice}`)
}

/** The value of MYELIN_COMMAND for these words, as myelin/_runtime.py splits it. */
export function commandVariable(words: readonly string[]): string {
  return words
    .map((word) => (process.platform === 'win32' ? `"${word}"` : shellWord(word)))
    .join(' ')
}
