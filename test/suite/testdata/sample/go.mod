module sample

go 1.27.0
