import { isDockerError } from '../drivers/docker/errors.ts'
import { CommandError } from '../lib/command-error.ts'
import { ConfigError } from '../spec/yaml/config-error.ts'

const USAGE_CODES: readonly string[] = ['usage', 'configuration']

/** 2 for usage and configuration, 1 for every other failure. */
export const toExitCode = (error: unknown): number =>
  error instanceof ConfigError ||
  isDockerError(error, 'bad-address') ||
  (error instanceof CommandError && USAGE_CODES.includes(error.code))
    ? 2
    : 1

/** A script must not take this host's part of a listing, or of a change, for the whole. */
export const exitCodeOfView = ({ isPartial }: { isPartial?: boolean }): number =>
  isPartial ? 1 : 0
