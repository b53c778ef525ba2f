// What features with heavy libraries share. A plain agent loads none of it.

export { importOptional } from './optional-package.ts'
export { serveWork, type WorkOptions, type WorkTasks, WorkThread } from './work-thread.ts'
