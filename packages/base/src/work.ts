// What features with heavy libraries share. A plain agent loads none of it.

export { serveWork, type WorkOptions, type WorkTasks, WorkThread } from './work-thread.ts'
