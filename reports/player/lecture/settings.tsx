// The settings of a scenario as rows of buttons.

import type { Setting } from './view.ts';

interface Props {
  settings: Setting[];
  onChoose(path: string, value: string): void;
  disabled?: boolean;
}

export function Settings({ settings, onChoose, disabled }: Props) {
  return (
    <div class="l-settings">
      {settings.map(({ label, path, value, choices }) => (
        <fieldset key={path} aria-label={label} disabled={disabled}>
          <span>{label}</span>
          {choices.map((choice) => (
            <button
              key={choice.value}
              type="button"
              aria-pressed={choice.value === value}
              onClick={() => choice.value !== value && onChoose(path, choice.value)}
            >
              {choice.label}
            </button>
          ))}
        </fieldset>
      ))}
    </div>
  );
}
