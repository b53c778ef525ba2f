// The middleware that stores each call of a model as a step. A stream reaches the SDK as it comes, but its end only
// when the step is stored, so that no tool runs for a call that a crash would repeat.

import { describeError } from '@myelin/base'
import { Refusal } from '@myelin/fabric'
import type { RunningJob } from '@myelin/jobs'
import { AISDKError, APICallError, type LanguageModelMiddleware } from 'ai'

type Wrapping = Parameters<NonNullable<LanguageModelMiddleware['wrapStream']>>[0]
type StreamResult = Awaited<ReturnType<Wrapping['doStream']>>
type StreamPart = StreamResult['stream'] extends ReadableStream<infer Part> ? Part : never

/** The longest delay of `retryAfter`. */
const dayMs = 86_400_000

export function modelSteps(
  job: RunningJob,
  nameOf: (name: string) => string,
  maxRetries: number | undefined,
): LanguageModelMiddleware {
  const step = async <Result>(
    { params }: Wrapping,
    call: () => Promise<Result>,
  ): Promise<Result> => {
    const work = (): Promise<Result> =>
      call().catch((error: unknown) => fail(job, error, params.abortSignal))
    const options = maxRetries === undefined ? {} : { attempts: maxRetries + 1 }
    return (await job.step(nameOf('model'), work, options)) as Result
  }
  return {
    wrapGenerate: async (wrapping) => {
      const { content, response, ...stored } = await step(wrapping, async () => {
        // The bodies and headers of HTTP repeat the prompt, and may hold keys.
        const { request: _, response: given, ...result } = await wrapping.doGenerate()
        const { body: __, headers: ___, ...response } = given ?? {}
        return { ...result, response }
      })
      return { ...stored, content: content.map(revived), response: revived(response) }
    },
    wrapStream: async (wrapping) => {
      let reader: ReadableStreamDefaultController<StreamPart> | undefined
      const stream = new ReadableStream<StreamPart>({
        start: (controller) => {
          reader = controller
        },
        cancel: () => {
          reader = undefined
        },
      })
      let sent = 0
      const call = async (): Promise<StreamPart[]> => {
        // Only a new run of the handler can take back what a failed attempt has sent.
        if (sent > 0) await job.retryAfter(0)
        const parts: StreamPart[] = []
        for await (const part of (await wrapping.doStream()).stream) {
          if (part.type === 'error') throw part.error
          if (parts.push(part) > sent + 1 || part.type === 'finish') continue
          reader?.enqueue(part)
          sent += 1
        }
        return parts
      }
      // A part of the type `error` would leave `textStream` and the job with half an answer.
      step(wrapping, call).then(
        (parts) => {
          for (const part of parts.slice(sent)) reader?.enqueue(revived(part))
          reader?.close()
        },
        (error: unknown) => reader?.error(error),
      )
      return { stream }
    },
  }
}

/** The step repeats the call, and the SDK, which gets no error of a provider, adds no attempts of its own. */
async function fail(job: RunningJob, error: unknown, signal?: AbortSignal): Promise<never> {
  const { isRetryable = !AISDKError.isInstance(error), cause } = Object(error)
  if (!isRetryable || signal?.aborted)
    throw new Refusal(`the model has failed: ${describeError(error)}`)
  const delayMs = retryAfterMs([error, cause].find(APICallError.isInstance)?.responseHeaders)
  if (delayMs > 0) await job.retryAfter(Math.min(Math.ceil(delayMs), dayMs))
  throw error
}

/** RFC 9110 §10.2.3, and the finer header of OpenAI. NaN if there is neither. */
function retryAfterMs(given: Readonly<Record<string, string>> | undefined): number {
  const headers = new Headers(given)
  const after = headers.get('retry-after') ?? ''
  return (
    Number(headers.get('retry-after-ms')) || Number(after) * 1000 || Date.parse(after) - Date.now()
  )
}

/** A step stores a date and a URL as text. */
function revived<Part extends object>(part: Part): Part {
  const { timestamp, data } = part as { timestamp?: string; data?: { type?: string; url: string } }
  if (timestamp !== undefined) return { ...part, timestamp: new Date(timestamp) }
  return data?.type === 'url' ? { ...part, data: { ...data, url: new URL(data.url) } } : part
}
