/**
 * Checks the signature of a worker under the result of a job, without taking part, and makes jobs for unit tests.
 *
 * ```ts
 * import { createAgent } from 'myelin'
 * import { verifyJobResult } from 'myelin/node/jobs'
 *
 * await using agent = await createAgent()
 * agent.jobs.work<number>('double', ({ input }) => 2 * input)
 * const { proof } = await (await agent.jobs.submit('double', 21)).signedResult()
 * const verified = verifyJobResult(proof, { queue: 'double', input: 21, result: 42 })
 * console.log(verified.ok && verified.value.worker === agent.id) // prints: true
 * ```
 */

export { createTestJob, type ProvenResult, replayJob, verifyJobResult } from '@myelin/jobs'
