// The settings of ingress are `setting/` records too.
import type { Table } from '../../cluster/store/table.ts'
import {
  type IngressSettings,
  type IngressTexts,
  parseIngressSettings,
} from '../../spec/ingress/settings.ts'
import { INGRESS_SETTING_NAMES } from '../../spec/settings/host-settings.ts'
import { settingCodec } from '../records/kinds.ts'

export const readIngressSettings = (table: Pick<Table, 'get'>): IngressSettings =>
  parseIngressSettings(readIngressTexts(table))

/** A record that holds no text is invalid rather than absent. */
export const readIngressTexts = (table: Pick<Table, 'get'>): IngressTexts =>
  Object.fromEntries(
    INGRESS_SETTING_NAMES.flatMap((name) => {
      const stored = table.get(settingCodec.key(name))?.value
      return stored === undefined ? [] : [[name, settingCodec.decode(stored) ?? '(invalid)']]
    }),
  )
