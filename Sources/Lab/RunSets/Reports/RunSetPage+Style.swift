extension RunSetPage {
    /// The colors and type are those of a run's report.
    static let styleSheet = """
        :root {
          color-scheme: light;
          --paper: #fff; --wash: #f6f7f8; --line: #e2e5e9; --soft: #5b6470; --ink: #16191d;
          --held: #10704a; --broken: #b9261c; --undecided: #855600; --link: #1d5fc4;
        }
        @media screen and (prefers-color-scheme: dark) {
          :root {
            color-scheme: dark;
            --paper: #121417; --wash: #1b1e23; --line: #2d3239; --soft: #9aa4b0; --ink: #e9ecef;
            --held: #55c493; --broken: #ff7a6e; --undecided: #e5b050; --link: #82b1ff;
          }
        }
        * { box-sizing: border-box; }
        body { margin: 0; background: var(--paper); color: var(--ink);
          font: 15px/1.55 system-ui, -apple-system, "Segoe UI", sans-serif;
          font-variant-numeric: tabular-nums; }
        main { max-width: 1240px; margin: 0 auto; padding: 0 clamp(16px, 4vw, 48px) 40px; }
        header { padding-top: 24px; border-top: 5px solid; }
        header p { font-size: 17px; }
        h1 { margin: 2px 0 8px; font-size: clamp(20px, 2.4vw, 27px); line-height: 1.25;
          letter-spacing: -.02em; }
        h2 { margin: 28px 0 6px; font-size: 17px; }
        h3 { margin: 2px 0; font-size: 16px; }
        ul { margin: 0; padding-left: 20px; }
        li { margin-bottom: 4px; overflow-wrap: anywhere; }
        h2 + .results { margin-top: 0; }
        h1, h3, b, figcaption { font-weight: 600; }
        h1, p { color: var(--ink); }
        h1, p, code, tbody th, .bars { overflow-wrap: anywhere; }
        p { margin: 0 0 4px; }
        a { display: inline-block; min-width: 24px; color: var(--link); }
        code { color: var(--soft); white-space: pre-wrap; user-select: all;
          font: .9em/1.5 ui-monospace, SFMono-Regular, Menlo, Consolas, monospace; }
        small { display: block; color: var(--soft); font-size: 13px; font-weight: 400; }
        .held { color: var(--held); }
        .broken { color: var(--broken); }
        .undecided, .notRun, .notTested { color: var(--undecided); }
        .notApplicable { color: var(--soft); }
        .results { margin: 20px 0; overflow-x: auto; }
        table { width: 100%; border-collapse: collapse; }
        thead, tbody { border-bottom: 1px solid var(--line); }
        th, td { padding: 7px clamp(12px, 2.4vw, 32px) 7px 0; text-align: left;
          vertical-align: top; }
        thead th { color: var(--soft); font-size: 13px; font-weight: 500; }
        tbody th { min-width: 10em; font-weight: 600; }
        td b, td small, .number { white-space: nowrap; }
        .number { text-align: right; }
        .cause { padding: 0 0 10px; }
        .cause div { max-width: calc(100vw - 32px); padding: 6px 12px; border-left: 3px solid;
          background: var(--wash); }
        .charts { display: grid; gap: 12px; margin-top: 16px;
          grid-template-columns: repeat(auto-fill, minmax(min(100%, 28em), 1fr)); }
        figure { margin: 0; padding: 12px 16px; border-radius: 10px; background: var(--wash); }
        .bars { display: grid; grid-template-columns: fit-content(45%) 1fr auto; gap: 6px 12px;
          align-items: center; margin-top: 6px; font-size: 13px; }
        .bar { display: flex; height: 16px; border-left: 1px solid var(--soft); }
        .bar i { background: currentColor; print-color-adjust: exact; }
        .bar i + i { opacity: .4; }
        @media print {
          body { font-size: 10pt; line-height: 1.35; }
          main { padding: 0; }
          h2 { margin-top: 16px; break-after: avoid; }
          .cause, li, tbody { break-inside: avoid; }
          .results { overflow: visible; }
          th, td { padding: 2px 10px 2px 0; }
          small, thead th { font-size: 8pt; }
          a, .runs th small { display: none; }
        }
        """
}
