import { useRef, useState } from 'react';
import { useClickOutside } from '@mantine/hooks';
import { toggleDetails, useDetails } from './details';

export interface MenuItem { label: string; run: () => void }

/** CardMenu holds all of a card's tools that do not change what it is about. */
export function CardMenu({ title, items }: { title: string; items: MenuItem[] }) {
  const [open, setOpen] = useState(false);
  const details = useDetails();
  const host = useClickOutside<HTMLDivElement>(() => setOpen(false), ['pointerdown', 'focusin']);
  const button = useRef<HTMLButtonElement>(null);
  const close = () => {
    setOpen(false);
    button.current?.focus();
  };
  const choose = (item: MenuItem) => {
    item.run();
    close();
  };
  const all = [...items, { label: `${details ? 'Hide' : 'Show'} codes and sources`, run: toggleDetails }];
  return (
    <div className="menu" ref={host} onKeyDown={(e) => e.key === 'Escape' && close()}>
      <button type="button" ref={button} aria-label={`Menu of ${title}`} aria-expanded={open} onClick={() => setOpen(!open)}>⋯</button>
      <div hidden={!open}>{all.map((item) => <button type="button" key={item.label} onClick={() => choose(item)}>{item.label}</button>)}</div>
    </div>
  );
}
