// What BitChat needs of a radio.

/** Sends small frames to everyone in range. Frames may be lost or repeated, but not damaged. */
export interface Radio {
  /**
   * Sends a frame of at most 100 bytes. Resolves when the radio is ready for the next one, also if
   * the frame was lost. It never rejects.
   */
  send(frame: Uint8Array): Promise<void>
  /** Passes each frame that the radio hears to `heard`, which may keep it, until disposed. */
  listen(heard: (frame: Uint8Array) => void): Disposable
}
