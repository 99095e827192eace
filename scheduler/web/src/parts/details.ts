import { useSyncExternalStore } from 'react';

// Codes, sources, ages and commands are details. One switch shows them on all cards, until the tab closes.

const key = 'sluice.details';
const listeners = new Set<() => void>();
let shown = stored();

function stored(): boolean {
  try {
    return sessionStorage.getItem(key) === 'true';
  } catch {
    return false;
  }
}

function subscribe(listener: () => void): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export const useDetails = (): boolean => useSyncExternalStore(subscribe, () => shown);

export function toggleDetails(): void {
  shown = !shown;
  listeners.forEach((listener) => listener());
  try {
    sessionStorage.setItem(key, String(shown));
  } catch { /* A browser without storage forgets the choice at a reload. */ }
}
