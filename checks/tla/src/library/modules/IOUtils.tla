---- MODULE IOUtils ----
IOEnv == _Environment
atoi(text) == _ToInteger(text)
zeroPadN(number, width) ==
    LET digits == ToString(number) IN _Fold(LAMBDA text, at : "0" \o text, digits, _Listed(1..(width - Len(digits))))
====
