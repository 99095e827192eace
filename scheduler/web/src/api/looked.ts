// A browser opens six connections to a host, and every page with a live stream holds one of
// them. A tab that nobody looks at gives its own back, or the seventh would stay empty.
const patience = 20e3;

// A page that is left stays in memory, for the way back, and its timers stand still: it gives
// its connection back at once.
let left = false;
if (typeof window !== 'undefined') {
  window.addEventListener('pagehide', () => { left = true; });
  window.addEventListener('pageshow', () => { left = false; });
}

/** whileLooked is aborted once nobody has looked at the tab for a while, or with stop. */
export function whileLooked(stop: AbortSignal): AbortController {
  const own = new AbortController();
  let timer: ReturnType<typeof setTimeout> | undefined;
  const end = () => { own.abort(); };
  const see = () => {
    clearTimeout(timer);
    if (document.hidden) timer = setTimeout(end, patience);
  };
  document.addEventListener('visibilitychange', see);
  window.addEventListener('pagehide', end);
  stop.addEventListener('abort', end);
  own.signal.addEventListener('abort', () => {
    clearTimeout(timer);
    document.removeEventListener('visibilitychange', see);
    window.removeEventListener('pagehide', end);
    stop.removeEventListener('abort', end);
  });
  see();
  return own;
}

/** looked waits until somebody looks at the tab, or until stop. */
export function looked(stop: AbortSignal): Promise<void> {
  return new Promise((done) => {
    const see = () => {
      if ((document.hidden || left) && !stop.aborted) return;
      document.removeEventListener('visibilitychange', see);
      window.removeEventListener('pageshow', see);
      stop.removeEventListener('abort', see);
      done();
    };
    document.addEventListener('visibilitychange', see);
    window.addEventListener('pageshow', see);
    stop.addEventListener('abort', see);
    see();
  });
}
