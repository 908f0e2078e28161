// Every text passes one of these checks before it is written to a file of the proxy.
import { isIPv4 } from 'node:net'
import * as v from 'valibot'
import { isCidr } from '../../lib/ip.ts'
import { isProxyHash } from '../../spec/ingress/proxy-accepts.ts'
import { RouteNameSchema, RoutePathSchema } from '../../spec/ingress/route-url.ts'
import { AddressRangeSchema } from '../../spec/ingress/route-values.ts'
import { RouteSchema } from '../../spec/ingress/routes.ts'
import type { ProxyInput } from './proxy-input.ts'

export type ProxiedRoute = ProxyInput['routes'][number]

export const isValidRoute = (route: ProxiedRoute): boolean =>
  route.unknown === undefined &&
  (route.address === undefined || isIPv4(route.address)) &&
  (route.replicas ?? []).every(({ slot, address }) => /^\w+$/.test(slot) && isIPv4(address)) &&
  Object.values(route.releases ?? {}).every((address) => isIPv4(address)) &&
  (route.allow ?? []).every(isValidRange) &&
  (route.users ?? []).every(({ hash }) => isProxyHash(hash)) &&
  v.is(RouteSchema, route)

export const isValidRange = (range: string): boolean =>
  v.is(AddressRangeSchema, range) && isCidr(range)

export const isValidName = (name: string): boolean => v.is(RouteNameSchema, name)

export const isValidThumbprint = (thumbprint = ''): boolean => /^[\w-]{1,100}$/.test(thumbprint)

/** The route's name, and then those that redirect to it. None if its URL is invalid. */
export const routeNames = ({ name, path, redirect_from = [] }: ProxiedRoute): string[] => {
  if (!isValidName(name) || !v.is(RoutePathSchema, path)) return []
  return name.startsWith('*') ? [name] : [name, ...redirect_from.filter(isValidName)]
}
