// Starts scene.ts or pipes-scene.ts with SmolLM2 in a network of its own.

import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { ownNetwork } from '../../own-network.ts'
import { pythonWith, pythonWithTransformers } from '../../trials/science-python.ts'
import { trainingEnvironment } from '../learning/training-environment.ts'
import { LineProgram } from '../peers/line-program.ts'
import { temporaryFolder } from '../peers/temporary.ts'
import type { PerToken } from './usage.ts'

const model = 'HuggingFaceTB/SmolLM2-135M-Instruct'

export interface SceneOptions {
  /** One way, on each link. */
  readonly delayMs?: number
  readonly callers?: number
  /** Further stages with the middle layers. */
  readonly spares?: number
  readonly dtype?: 'float32' | 'bfloat16'
}

export interface Scene extends AsyncDisposable {
  local(tokens: number): Promise<PerToken>
  split(tokens: number, callers?: number): Promise<PerToken>
  /** Kills the middle stage before a token. */
  kill(tokens: number, at: number): Promise<PerToken>
  /** The resident bytes of the middle stage: with PyTorch, with Transformers too, and at their peak. */
  memory(): Promise<readonly [number, number, number]>
}

export async function openScene(options: SceneOptions = {}): Promise<Scene> {
  const { delayMs = 0, callers = 1, spares = 0, dtype = 'float32' } = options
  const python = pythonWithTransformers()
  snapshot(python)
  const program = inOwnNetwork('scene.ts', [python, model, delayMs, callers, spares], {
    ...(await trainingEnvironment(temporaryFolder())),
    SPLIT_DTYPE: dtype,
  })
  const ask = async (...line: (string | number)[]) => JSON.parse(await program.ask(...line))
  return {
    local: (tokens) => ask('local', tokens),
    split: (tokens, count = 1) => ask('split', tokens, count),
    kill: (tokens, at) => ask('kill', tokens, at),
    memory: () => ask('memory'),
    [Symbol.asyncDispose]: () => program[Symbol.asyncDispose](),
  }
}

export interface PipesScene extends AsyncDisposable {
  generate(tokens: number): Promise<PerToken>
}

export function openPipesScene(): PipesScene {
  const python = pythonWith('language-pipes', ['pytorch-cpu'], ['language-pipes'])
  const words = [python, model, snapshot(python), temporaryFolder()]
  const program = inOwnNetwork('pipes-scene.ts', words)
  return {
    generate: async (tokens) => JSON.parse(await program.ask(tokens)),
    [Symbol.asyncDispose]: () => program[Symbol.asyncDispose](),
  }
}

/** Downloads the model, and returns its folder. */
function snapshot(python: string): string {
  const download = `import huggingface_hub as hub; print(hub.snapshot_download("${model}", allow_patterns=["*.json", "*.txt", "model.safetensors"]))`
  return execFileSync(python, ['-c', download], { stdio: 'pipe', encoding: 'utf8' }).trim()
}

function inOwnNetwork(
  script: string,
  words: readonly (string | number)[],
  environment: NodeJS.ProcessEnv = {},
): LineProgram {
  const [unshare = '', ...flags] = ownNetwork
  const command = [process.execPath, join(import.meta.dirname, script), ...words.map(String)]
  return new LineProgram(unshare, [...flags, ...command], {
    ...environment,
    HF_HUB_OFFLINE: '1',
    OMP_NUM_THREADS: '1',
  })
}
