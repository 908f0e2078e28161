/**
 * A failed call. `status` and `code` come from the API's problem details. Without a response, `status` is
 * 0 and `code` is `unreachable` or `timeout`. A response that is not from the API has the code `unknown`.
 */
export class ApiError extends Error {
  readonly status: number
  readonly code: string

  constructor(message: string, details: { status: number; code: string; cause?: unknown }) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause })
    this.name = 'ApiError'
    this.status = details.status
    this.code = details.code
  }

  /** Whether the same call may succeed later without intervention. */
  get retryable(): boolean {
    return this.status === 0 || this.status === 429 || this.status >= 500
  }
}
