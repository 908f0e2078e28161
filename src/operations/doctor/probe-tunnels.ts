import * as v from 'valibot'
import { embedScript } from '../../lib/embed-script.ts'
import { PROBE_TIMEOUT_MS, type ProbeEngine, parseReport } from './run-probe.ts'

/** The MTU of a Docker network. */
export const MAX_PACKET_BYTES = 1500

const TunnelReportSchema = v.object({
  /** The size of a full TCP segment in the tunnel. */
  mtu: v.number(),
  peers: v.array(
    v.object({
      publicKey: v.string(),
      endpoint: v.string(),
      isAnswering: v.boolean(),
      /** The largest ping that was answered. Absent if no address is routed to the peer. */
      largestPing: v.optional(v.number()),
    }),
  ),
})

export type TunnelReport = v.InferOutput<typeof TunnelReportSchema>

const PROGRAM = embedScript('./probe-tunnels.pl', import.meta.url)

/** Makes a round trip from the host's router to that of each other host. */
export const probeTunnels = async (
  { docker, signal }: ProbeEngine,
  router: string,
): Promise<TunnelReport> => {
  const process = {
    cmd: ['/usr/bin/perl', '-e', PROGRAM, `${MAX_PACKET_BYTES}`],
    env: ['LC_ALL=C'],
  }
  const output = await docker.exec(router, { ...process, signal, timeoutMs: PROBE_TIMEOUT_MS })
  return parseReport(TunnelReportSchema, output)
}
