/** Applies online changes of `log.level`. */
import type { Logger } from '@tessera/base';
import type { OnlineConfig } from './online-config.ts';

/** Until the first change, the logger keeps the level that it was created with. */
export function followLogLevel(online: OnlineConfig, log: Logger, setLevel = levelSetterOf(log)): void {
  let level = online.current['log.level'];
  online.subscribe((changed) => {
    if (changed['log.level'] === level) return;
    level = changed['log.level'];
    setLevel?.(level);
  });
}

/** The logger of `env/node` can change its level. Other loggers need not support that. */
function levelSetterOf(log: Logger): ((level: string) => void) | undefined {
  const { setLevel } = log as { setLevel?: (level: string) => void };
  return setLevel === undefined ? undefined : (level) => setLevel.call(log, level);
}
