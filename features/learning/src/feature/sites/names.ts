// The names that the declaration and the running feature have in common.

export const siteType = 'myelin-site'
/** The site's terms and programs. */
export const siteStore = 'myelin-site'
/** The files of the running program, and its output. */
export const runStore = 'myelin-site-run'
