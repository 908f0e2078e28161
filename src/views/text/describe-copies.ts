import { COPY_COUNT } from '../../spec/service/replicated-volumes.ts'

export const describeWholeCopies = (whole: number): string =>
  `${whole} of ${COPY_COUNT} copies whole`
