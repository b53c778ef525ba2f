// The limits of the dashboard.

/** How long the link to the dashboard works, in ms. */
export const linkMs = 5 * 60_000
/** Links that are open at once. Further ones replace the oldest. */
export const linksMax = 16
/** Pages that stay signed in at once. Further ones replace the oldest. */
export const pagesMax = 32
/** How long a page stays signed in without a request, in ms. */
export const pageIdleMs = 12 * 3_600_000
/** How often the tables of sockets are read for a connection. One that changes meanwhile can skip a row. */
export const socketLooksMax = 3
/** The cards of all features in the view "Needs you", in bytes of JSON. Further ones are only counted. */
export const needsBytesMax = 150_000
