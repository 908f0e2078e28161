import type { Figure } from '../report/figure.ts'

/** A scenario failed after it had measured some figures, which are still reported. */
export class PartialFailure extends Error {
  override readonly name = 'PartialFailure'
  readonly figures: readonly Figure[]

  constructor(figures: readonly Figure[], message: string, options?: ErrorOptions) {
    super(message, options)
    this.figures = figures
  }
}
