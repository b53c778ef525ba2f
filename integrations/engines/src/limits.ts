// The limits for mail in engines.

/** How long an engine keeps a peer record, in ms: 30 days, which is as long as one is valid. */
export const engineRecordMs = 30 * 24 * 3_600_000
/** How long an engine recognises a parcel that is sent again, in ms. */
export const engineRepeatMs = 600_000
/** The most parcels that may wait for one recipient. */
export const engineParcelsMax = 100_000
/** The most parcels that a recipient fetches at once from NATS. */
export const engineFetchMax = 16
/** How long one request for new parcels waits, in ms. */
export const engineFetchMs = 5_000
/** How long an engine has to confirm a parcel, in ms. */
export const engineAnswerMs = 10_000
/** How long a recipient has to take a parcel before the engine delivers it again, in ms. */
export const engineTakeMs = 5_000
/**
 * The pause after a failure, and before mail is offered again that its recipient had no room for,
 * in ms.
 */
export const enginePauseMs = 1_000
/** How long the health report shows that an engine has refused a parcel, in ms. */
export const engineRefusalMs = 120_000
/** Characters that the file with the key for a broker must have. */
export const brokerKeyLengthMin = 32
