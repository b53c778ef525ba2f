/** Who may have a session with an agent: trust, certificates, mesh keys and policies. */

