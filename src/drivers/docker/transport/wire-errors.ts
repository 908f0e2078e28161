import { DockerError, type DockerErrorCode } from '../errors.ts'

const BY_ERRNO: Record<string, [DockerErrorCode, string]> = {
  ENOENT: ['unreachable', 'no such socket'],
  ECONNREFUSED: ['unreachable', 'nothing listens there'],
  ENOTSOCK: ['unreachable', 'not a socket'],
  ENOTDIR: ['unreachable', 'no such socket'],
  EAGAIN: ['unreachable', 'too many pending connections'],
  ENOTFOUND: ['unreachable', 'no such host'],
  EHOSTUNREACH: ['unreachable', 'no route to host'],
  ENETUNREACH: ['unreachable', 'no route to host'],
  ETIMEDOUT: ['unreachable', 'connection timed out'],
  EACCES: ['denied', 'permission denied'],
  EPERM: ['denied', 'permission denied'],
  ECONNRESET: ['closed', 'the engine closed the connection'],
  EPIPE: ['closed', 'the engine closed the connection'],
  ERR_STREAM_PREMATURE_CLOSE: ['closed', 'the engine closed the connection'],
}

/** Converts a connection error. A DockerError, or the reason of the caller's abort, passes through. */
export const toConnectionError = (
  operation: string,
  error: unknown,
  { at, signal }: { at: string; signal?: AbortSignal | undefined },
): unknown => {
  if (error instanceof DockerError) return error
  if (signal?.aborted) return signal.reason
  // The code of an abort error is a number.
  const errno = String((error as NodeJS.ErrnoException).code ?? '')
  const options = { cause: error, facts: { at } }
  const known = BY_ERRNO[errno]
  if (known) return new DockerError(known[0], `${operation}: ${known[1]} (${at})`, options)
  if (/SSL|TLS|CERT|VERIFY/.test(errno)) {
    const hint =
      'does DOCKER_CERT_PATH, or the Docker context, have the certificates of that engine?'
    const { reason, message } = error as Error & { reason?: string }
    const text = `${operation}: no TLS with ${at}: ${reason ?? message}`
    return new DockerError('denied', text, { facts: { at, hint } })
  }
  if (errno.startsWith('HPE_')) {
    return new DockerError(
      'malformed',
      `${operation}: the server at ${at} is not a Docker engine`,
      options,
    )
  }
  return new DockerError('closed', `${operation}: ${(error as Error).message}`, options)
}

const toErrorCode = (status: number): DockerErrorCode => {
  if (status === 401 || status === 403) return 'denied'
  if (status === 404) return 'not-found'
  if (status === 409) return 'conflict'
  if (status >= 500) return 'server'
  return status >= 400 ? 'bad-request' : 'malformed'
}

/** Podman reports a taken container name with status 500. */
const NAME_IN_USE = /the container name "[^"]+" is already in use/

/** Converts an error response: the engine's `{"message": ...}`, or the text that a proxy sent instead. */
export const toResponseError = (operation: string, status: number, body: string): DockerError => {
  const message = parseErrorMessage(body) ?? (body.trim().slice(0, 500) || `HTTP status ${status}`)
  const code = NAME_IN_USE.test(message) ? 'conflict' : toErrorCode(status)
  return new DockerError(code, `${operation}: ${message}`, {
    retryable: code === 'server' && status !== 501,
    facts: { status, message },
  })
}

/** Prefixes that the layers of the container runtime add to an error, outermost first. */
const RUNTIME_PREFIXES =
  /^(?:(?:failed to create (?:shim task|task for container)|OCI runtime create failed|(?:runc|crun) create failed|container_linux\.go:\d+|starting container process caused|unable to start container process|error during container init): )+/

const parseErrorMessage = (body: string): string | undefined => {
  try {
    const { message } = JSON.parse(body)
    if (typeof message !== 'string' || message === '') return undefined
    return message
      .trim()
      .replace(RUNTIME_PREFIXES, '')
      .replace(/: unknown$/, '')
  } catch {
    // Not JSON, so the caller shows the text itself.
    return undefined
  }
}

/** Retryable, because a truncated or garbled response may arrive intact next time. */
export const malformedError = (
  operation: string,
  problem: string,
  body: string,
  cause?: unknown,
): DockerError =>
  new DockerError('malformed', `${operation}: ${problem}`, {
    cause,
    retryable: true,
    facts: { body: body.slice(0, 200) },
  })
