import { NativeSelect } from '@mantine/core';
import type { FindTelegramChatsResponse, TelegramChat } from '../api/types';
import type { Values } from './form';

const keyOf = (chat: string, topic: number) => `${chat} ${topic}`;
const labelOf = (c: TelegramChat) => (c.topic ? `${c.title}, topic ${c.topic}` : c.title);

/** FoundChats offers the chats that have written to a bot, or says how to make one do so. */
export function FoundChats({ found, values, onChoose }: { found: FindTelegramChatsResponse; values: Values; onChoose: (chat: TelegramChat) => void }) {
  const { bot, chats } = found;
  const chosen = keyOf(values.chat, Number(values.topic));
  const options = chats.map((c) => ({ value: keyOf(c.chat, c.topic), label: labelOf(c) }));
  const listed = options.some((o) => o.value === chosen);
  if (!chats.length) {
    return (
      <p>
        Nobody has written to this bot in the last day.
        Open <a className="lnk" href={`https://t.me/${bot}`} target="_blank" rel="noreferrer">@{bot}</a> in Telegram, press Start, and
        then press “Find chats” again. For a group, add the bot and send /start@{bot} there.
      </p>
    );
  }
  if (chats.length === 1 && listed) return <p>Found {labelOf(chats[0])}.</p>;
  return (
    <NativeSelect size="xs" label="Found chats" description="Anybody can write to a bot, so choose your own chat." value={listed ? chosen : ''}
      data={[...(listed ? [] : [{ value: '', label: 'Choose…' }]), ...options]}
      onChange={(e) => onChoose(chats[options.findIndex((o) => o.value === e.currentTarget.value)])} />
  );
}
