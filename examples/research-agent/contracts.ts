// What the queues take and give. A value that does not fit is refused, with the names of its fields.

import { contract } from 'myelin'
import { z } from 'zod'

export const Order = z.strictObject({
  number: z.string().min(1).max(100),
  customer: z.string().min(1).max(100),
  question: z.string().min(1).max(2000),
  deliverAt: z.iso.datetime().optional(),
})
export type Order = z.infer<typeof Order>

export const Report = z.discriminatedUnion('outcome', [
  z.object({ outcome: z.literal('delivered'), answer: z.string(), receipt: z.string() }),
  z.object({ outcome: z.enum(['rejected', 'expired']) }),
])
export type Report = z.infer<typeof Report>

export const research = contract({ name: 'research', input: Order, output: Report })

/** notes.py serves this queue, and declares the same contract with Pydantic. */
export const note = contract({
  name: 'note',
  input: z.object({ topic: z.string() }),
  output: z.object({ text: z.string() }),
})
