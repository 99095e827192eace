import type { Previewed } from '../api/edit';

/** `preview` is the server's answer about `value`; the editor marks its faults. */
export interface YamlEditorProps { label: string; value: string; onChange: (text: string) => void; disabled?: boolean; preview: Previewed }
