import * as v from 'valibot'
import type { SerfCommand } from '../command.ts'
import { createParser, wireList, wireStruct } from '../wire-schema.ts'

/** A network coordinate, for estimating round-trip times. All fields but `error` are in seconds. */
export type SerfCoordinate = {
  vec: number[]
  error: number
  adjustment: number
  height: number
}

const CoordinateSchema = wireStruct(
  { Vec: wireList(v.number()), Error: v.number(), Adjustment: v.number(), Height: v.number() },
  (fields): SerfCoordinate => ({
    vec: fields.Vec,
    error: fields.Error,
    adjustment: fields.Adjustment,
    height: fields.Height,
  }),
)

const parseOk = createParser(wireStruct({ Ok: v.boolean() }, ({ Ok }) => Ok))
const parseCoordinate = createParser(wireStruct({ Coord: CoordinateSchema }, ({ Coord }) => Coord))

// > {Node: str}
// < {Coord: {Vec: [float64], Error, Adjustment, Height}, Ok: bool}
export const getCoordinate: SerfCommand<{ name: string }, SerfCoordinate | undefined> = {
  name: 'get-coordinate',
  request: ({ name }) => ({ Node: name }),
  response: (body) => (parseOk(body) ? parseCoordinate(body) : undefined),
}
