extension SourceFile {
    /// The programming language of a source file that no lexer covers; nil for any other file.
    public var unsupportedLanguage: String? {
        guard language == .text, let dot = path.utf8.lastIndex(of: UInt8(ascii: ".")) else { return nil }
        return Self.unsupportedLanguages[path[path.utf8.index(after: dot)...].lowercased()]
    }

    private static let unsupportedLanguages: [String: String] = [
        "abap": "ABAP", "adb": "Ada", "ads": "Ada", "asm": "Assembly", "s": "Assembly", "asp": "ASP", "cbl": "COBOL",
        "cob": "COBOL", "cfm": "ColdFusion", "clj": "Clojure", "cljc": "Clojure", "cljs": "Clojure",
        "coffee": "CoffeeScript", "cr": "Crystal", "cu": "CUDA", "el": "Emacs Lisp", "elm": "Elm", "erl": "Erlang",
        "hrl": "Erlang", "f": "Fortran", "f77": "Fortran", "f90": "Fortran", "f95": "Fortran", "for": "Fortran",
        "fs": "F#", "fsx": "F#", "gd": "GDScript", "gleam": "Gleam", "groovy": "Groovy", "hx": "Haxe", "jl": "Julia",
        "jsp": "JSP", "lisp": "Lisp", "ml": "OCaml", "mli": "OCaml", "nim": "Nim", "nix": "Nix", "odin": "Odin",
        "pas": "Pascal", "ps1": "PowerShell", "psm1": "PowerShell", "purs": "PureScript", "pyx": "Cython",
        "raku": "Raku", "res": "ReScript", "rkt": "Racket", "sas": "SAS", "scm": "Scheme", "sol": "Solidity",
        "sv": "SystemVerilog", "tcl": "Tcl", "v": "Verilog or V", "vala": "Vala", "bas": "Visual Basic",
        "vb": "Visual Basic", "vbs": "VBScript", "vhd": "VHDL", "vhdl": "VHDL", "zig": "Zig",
    ]
}
