// The bounds of the list of stages (docs/reference/limits.md#stages).

import { kib } from '@myelin/base'

/** Stages that are asked in one survey, and message types that all surveys of an agent register. */
export const stagesMax = 256
/** Agents that the method `services` takes. */
export const agentsMax = 1024
/** Stages of one agent that are asked. */
export const stagesOfAgentMax = 32
/** What a stage says about itself, in bytes. */
export const reportBytesMax = 16 * kib
/** The name of a model or a device, in bytes. */
export const nameBytesMax = 255
/** Layers of one model. */
export const layersMax = 100_000
/** How long a stage has to answer, in ms. */
export const answerMs = 3000

/** While the view is open, the time between two questions to a stage, in ms. */
export const reportsMs = 2000
/** While the view is open, the time between two searches for stages, in ms. */
export const searchMs = 10_000
/** While another view is open, the time between two searches among the connected peers, in ms. */
export const listingMs = 30_000

/** One answer in the dashboard's chat, in tokens. */
export const chatAnswerTokensMax = 2048
/** A conversation in the dashboard that takes another message, in characters. */
export const chatCharactersMax = 50_000
