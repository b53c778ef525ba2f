/** The build of the package replaces this module with one that has the thread as text. */
export const threadCode: string | undefined = undefined
