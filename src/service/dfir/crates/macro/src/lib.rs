//! DFIR's own compiler as a macro, with other options than `dfir_rs::dfir_syntax!` has.
//!
//! That macro reads the clock twice for each subgraph in each tick, which takes longer than a tick
//! of a typical role. It also emits type guards, which only improve the error messages of
//! hand-written flows, and take most of the compile time.

use dfir_lang::diagnostic::Diagnostics;
use dfir_lang::graph::{AsCodeOptions, build_dfir_code};
use dfir_lang::parse::DfirCode;
use proc_macro::TokenStream;
use quote::quote;

/// Compiles a flow in DFIR's surface syntax, without `use` statements, to a `dfir_rs` flow.
#[proc_macro]
pub fn dfir_syntax(input: TokenStream) -> TokenStream {
    let flow = syn::parse_macro_input!(input as DfirCode);
    let root = quote!(::dfir_rs);
    let mut options = AsCodeOptions::default();
    options.exclude_type_guards = true;
    options.exclude_meta = true;
    options.include_metrics_tracking = false;
    let code = build_dfir_code(flow, &root).and_then(|built| {
        let graph = built.partitioned_graph;
        graph.as_code_with_options(&root, &options, quote!(), &mut Diagnostics::new())
    });
    let report = |diagnostics: Diagnostics| {
        let errors = diagnostics.iter().map(|diagnostic| diagnostic.to_tokens());
        quote!({ #(#errors)* })
    };
    code.unwrap_or_else(report).into()
}
