import { useSyncExternalStore } from 'react';

// The page asks for the status every `probe`. A server that leaves every question open for
// `patience` is silent, so the page says so 10 s after its last answer at the latest.
export const probe = 3000;
const patience = 7000;

let answeredAt = 0;
let silentSince = 0;
let stateAge = 0;
let timer: ReturnType<typeof setTimeout> | undefined;
const listeners = new Set<() => void>();

function set(since: number) {
  clearTimeout(timer);
  timer = undefined;
  if (since === silentSince) return;
  silentSince = since;
  listeners.forEach((tell) => tell());
}

export const contact = {
  asked(): void { timer ??= setTimeout(() => contact.missed(), patience); },
  answered(): void { answeredAt = Date.now(); set(0); },
  /** aged takes the header Sluice-State-Age of an answer, which a current answer lacks. */
  aged(seconds: string | null): void {
    stateAge = (Number(seconds) || 0) * 1000;
    listeners.forEach((tell) => tell());
  },
  /** stateAge is how old the server's state is in ms, and 0 while it is current. */
  stateAge: (): number => stateAge,
  missed(): void { set(silentSince || answeredAt || Date.now()); },
  /** silentSince is the time of a silent server's last answer, and 0 while the server answers. */
  silentSince: (): number => silentSince,
};

function subscribe(tell: () => void) {
  listeners.add(tell);
  return () => { listeners.delete(tell); };
}

export const useSilence = (): number => useSyncExternalStore(subscribe, () => silentSince);
export const useStateAge = (): number => useSyncExternalStore(subscribe, contact.stateAge);
