/** Small elements that several views share. */

import type { ComponentChildren } from 'preact';

export function Toggle(props: {
  isOn: boolean;
  onChange: (isOn: boolean) => void;
  children: ComponentChildren;
}) {
  const { isOn, onChange, children } = props;
  return (
    <label>
      <input type="checkbox" checked={isOn} onChange={() => onChange(!isOn)} /> {children}
    </label>
  );
}

export function TableHead({ titles }: { titles: readonly string[] }) {
  const cells = titles.map((title) => <th>{title}</th>);
  return (
    <thead>
      <tr>{cells}</tr>
    </thead>
  );
}
