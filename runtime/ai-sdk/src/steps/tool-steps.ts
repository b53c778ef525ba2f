// Stores each call of a tool as a step. An error is a result too: the SDK shows it to the model, and repeats no tool.

import { isGeneratorFunction } from 'node:util/types'
import { base64Encode, hexEncode, isError, mib, utf8Encode } from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import type { RunningJob } from '@myelin/jobs'
import type { ToolExecutionOptions, ToolSet } from 'ai'

/** `stepKey` is the same in each attempt of the call, and for no other call. */
export type CallOptions = ToolExecutionOptions<unknown> & { readonly stepKey?: string }

type Execute = (input: unknown, options: CallOptions) => unknown
type Run = (
  input: unknown,
  options: CallOptions,
  show?: (output: unknown) => void,
) => Promise<unknown>

/** Below the limit of a step. */
const outputBytesMax = 7 * mib

export function toolSteps(
  job: RunningJob,
  nameOf: (name: string) => string,
  tools: ToolSet,
): ToolSet {
  const entries = Object.entries(tools).map(([toolName, tool]) => {
    const execute = tool.execute?.bind(tool) as Execute | undefined
    if (execute === undefined) return [toolName, tool]
    const run: Run = async (input, options, show) => {
      // Some providers give every call the same id.
      const call = sha256(utf8Encode(JSON.stringify([toolName, options.toolCallId, input])))
      const name = nameOf(
        `${toolName.replace(/\W/g, '_').slice(0, 64)} ${hexEncode(call).slice(0, 12)}`,
      )
      let thrown: unknown
      const { json, error } = await job.step(name, async () => {
        try {
          const given = await execute(input, { ...options, stepKey: `${job.id} ${name}` })
          return { json: jsonOf(await lastOf(given, show)) }
        } catch (failure) {
          thrown = failure
          return { error: describe(failure) }
        }
      })
      if (error !== undefined)
        throw thrown ?? Object.assign(new Error(error.message), { toString: () => error.text })
      return JSON.parse(json)
    }
    return [toolName, { ...tool, execute: isGeneratorFunction(tool.execute) ? showing(run) : run }]
  })
  return Object.fromEntries(entries)
}

/** The model and the page get JSON anyway. Bytes become base64, which the SDK takes for files. */
function jsonOf(output: unknown): string {
  try {
    const json = JSON.stringify(
      output ?? null,
      function (this: Record<string, unknown>, key, value) {
        if (this[key] instanceof Uint8Array) return base64Encode(this[key])
        return typeof value === 'bigint' ? String(value) : value
      },
    )
    if (Buffer.byteLength(json) <= outputBytesMax) return json
  } catch (cause) {
    throw new TypeError('the tool has run, but its result is no JSON', { cause })
  }
  throw new RangeError(`the tool has run, but its result has over ${outputBytesMax / mib} MiB`)
}

/** `text` is what the SDK shows to the model. */
function describe(failure: unknown): { readonly message: string; readonly text: string } {
  const text =
    isError(failure) || typeof failure !== 'object' ? `${failure}` : JSON.stringify(failure)
  return { message: isError(failure) ? failure.message : text, text }
}

async function lastOf(given: unknown, show: Parameters<Run>[2]): Promise<unknown> {
  if (!(Symbol.asyncIterator in Object(given))) return given
  let last: unknown
  for await (last of given as AsyncIterable<unknown>) show?.(last)
  return last
}

/** Yields the preliminary results of a call that runs, and then the stored one. */
function showing(run: Run): Execute {
  return async function* (input, options) {
    const { readable, writable } = new TransformStream()
    const writer = writable.getWriter()
    const ignore = (): void => {}
    const ending = run(input, options, (output) => void writer.write(output).catch(ignore))
    ending.finally(() => writer.close()).catch(ignore)
    yield* readable
    yield await ending
  }
}
