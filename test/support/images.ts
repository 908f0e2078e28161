export const IMAGE = process.env.SERFNODE_IMAGE ?? 'serfnode'
/** The Debian base image that the setup built or pulled. Test children run it. */
export const BASE = process.env.SERFNODE_BASE ?? 'serfnode-base:trixie'
export const SOCKET = ['-v', '/var/run/docker.sock:/var/run/docker.sock']
/**
 * Gives a node a minute to leave the cluster when it is stopped. A busy machine may need more than Docker's
 * ten seconds, and a killed node has not left.
 */
export const TIME_TO_STOP = ['--stop-timeout', '60']

/** Provided by `needs=arm64`. */
export const ARM64_IMAGE = 'serfnode:arm64'
export const ARM64_BASE = 'serfnode-base:trixie-arm64'
/** A Raspberry Pi 4. qemu's default processor has pointer authentication, which is slow to emulate. */
export const ARM64_CPU = ['-e', 'QEMU_CPU=cortex-a72']
export const noEmulation = (): string | false =>
  process.arch === 'arm64' && 'this machine is arm64, so all other tests cover it'
