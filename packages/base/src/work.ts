// What features with heavy libraries share. A plain agent loads none of it.

export { serveWork, WorkThread } from './work-thread.ts'
