import { NativeSelect, TextInput } from '@mantine/core';
import type { Field } from './form';

export function FieldInput({ field, value, error, disabled, onChange }: {
  field: Field; value: string; error: string; disabled: boolean; onChange: (value: string) => void;
}) {
  const common = {
    label: field.optional && !field.options ? `${field.label} (optional)` : field.label,
    description: field.hint, value, error, disabled: disabled || field.disabled, 'aria-required': !field.optional,
    onChange: (e: { currentTarget: { value: string } }) => onChange(e.currentTarget.value),
  };
  if (field.options) {
    const unchosen = field.options.some((o) => o.value === value) ? [] : [{ value, label: value || 'Choose…' }];
    return <NativeSelect size="xs" {...common} data={[...unchosen, ...field.options]} />;
  }
  // With "off", a browser would fill in a saved login, such as the dashboard's token.
  if (field.type === 'password') return <TextInput {...common} type="password" autoComplete="new-password" />;
  return <TextInput {...common} type={field.type === 'date' ? 'date' : 'text'} autoComplete="off" autoCapitalize="none" spellCheck={false} />;
}
