// The flags in a broker. They say which queues are paused or limited, and how each worker is doing,
// so that one read shows all of that. They are not sealed, since the broker can
// delay and reorder jobs anyway.

export const workerFlags = ['sound', 'failing', 'cooling', 'draining'] as const
export type WorkerFlag = (typeof workerFlags)[number]

export function pauseFlag(queue: string): string {
  return `paused.${Buffer.from(queue).toString('base64url')}`
}

export function limitFlag(queue: string): string {
  return `limited.${Buffer.from(queue).toString('base64url')}`
}

export function workerFlag(registration: string, flag: WorkerFlag): string {
  return `worker.${registration}.${flag}`
}

export function flaggedQueues(
  flags: Iterable<string>,
  kind: 'paused' | 'limited',
): readonly string[] {
  return [...flags]
    .filter((flag) => flag.startsWith(`${kind}.`))
    .map((flag) => Buffer.from(flag.slice(kind.length + 1), 'base64url').toString())
}

/** Undefined for a flag that is not a worker's. */
export function registrationOf(flag: string): string | undefined {
  return /^worker\.(\w+)\./.exec(flag)?.[1]
}

/** Whether the flag keeps a queue or a worker from taking jobs. */
export function stopsJobs(flag: string): boolean {
  return /^(?:paused|limited)\.|\.(?:cooling|draining)$/.test(flag)
}
