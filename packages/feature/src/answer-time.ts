// When the commands and the dashboard say that a peer does not answer.

/** A peer that answers a ping at all does so within this time in ms, even from the other side of the earth. */
export const answerMs = 1500
