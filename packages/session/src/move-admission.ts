// Both sides decide on their peer again when its session moves to another address.

import type { Session } from './session.ts'
import type { Admission, SessionEnvironment } from './session-options.ts'

export async function admissionAt(
  environment: SessionEnvironment,
  session: Session,
  remoteAddress: string,
): Promise<Admission> {
  const { peer, credentials, postQuantumKey, isInitiator } = session
  const candidate = { peer, credentials, postQuantumKey, isInitiator, remoteAddress }
  return await environment.authorize({ ...candidate, token: undefined })
}

/** The result lives as long as the session, so it is made where it keeps nothing else in memory. */
export function addressCheck(
  environment: SessionEnvironment,
  session: Session,
): (remoteAddress: string) => Promise<boolean> {
  return async (address) =>
    address === session.remoteAddress ||
    (await admissionAt(environment, session, address)).isAdmitted
}
