/** What a response of the timestamp oracle reveals about the clocks of PD. */
import type * as pdpb from '@tessera/proto/pdpb';

/** The clocks of PD when it granted a timestamp, in Unix milliseconds. With TiKV's PD, all three are equal. */
export interface TsoTime {
  /** The physical part of the timestamp. */
  readonly physicalMs: number;
  /** The physical part without the step that it takes when PD restarts or changes its leader. */
  readonly steadyMs: number;
  /** The date that PD's clock showed. */
  readonly calendarMs: number;
  /** Whether the timestamps run ahead because PD's clock was set back. */
  readonly isClockBehind: boolean;
}

/** The largest lead that a restart causes with PD's default window. */
const RESTART_LEAD_MS_MAX = 7000;

export function timeOf(physicalMs: number, { leadMs, isClockBehind, steadyMs }: pdpb.TsoResponse): TsoTime {
  // An older PD reports only the lead over its calendar.
  const stepMs = !isClockBehind && leadMs > 0 && leadMs <= RESTART_LEAD_MS_MAX ? leadMs : 0;
  return { physicalMs, steadyMs: steadyMs || physicalMs - stepMs, calendarMs: physicalMs - leadMs, isClockBehind };
}
